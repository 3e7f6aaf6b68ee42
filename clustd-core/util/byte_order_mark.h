#pragma once

#include <QByteArray>
#include <QString>
#include <QStringDecoder>

/// Handles what editors on Windows add to a small text file. Thread: any.
namespace clustd {

/// If @p bytes begin with a byte order mark, returns the rest as UTF-8. Otherwise returns @p bytes.
[[nodiscard]] inline QByteArray withoutByteOrderMark(const QByteArray &bytes)
{
    const auto encoding = QStringConverter::encodingForData(bytes);
    return encoding ? QString(QStringDecoder(*encoding).decode(bytes)).toUtf8() : bytes;
}

/// Names what an editor has probably added to @p secret, as in "ends with a carriage return".
/// Returns an empty string if there is nothing of that kind.
[[nodiscard]] inline QString describeStrayCharacter(const QByteArray &secret)
{
    if (QStringConverter::encodingForData(secret))
        return QStringLiteral("begins with a byte order mark");
    const QString text = QString::fromUtf8(secret);
    if (text.trimmed() == text)
        return {};
    const bool isAtEnd = text.back().isSpace();
    const QChar blank = isAtEnd ? text.back() : text.front();
    const char *name = blank == u'\n' ? "a line feed"
        : blank == u'\r'              ? "a carriage return"
                                      : "white space";
    return QStringLiteral("%1 with %2")
        .arg(QLatin1StringView(isAtEnd ? "ends" : "begins"), QLatin1StringView(name));
}

} // namespace clustd
