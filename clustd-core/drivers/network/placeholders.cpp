#include "drivers/network/placeholders.h"

#include "util/words.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QRegularExpression>
#include <QUrl>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

const QRegularExpression &placeholderForm()
{
    static const QRegularExpression form(u"\\{([a-z_]+)\\}"_s);
    return form;
}

QString jsonEscaped(const QString &value)
{
    const QByteArray array = QJsonDocument(QJsonArray{value}).toJson(QJsonDocument::Compact);
    return QString::fromUtf8(array.sliced(2).chopped(2)); // Without the brackets and quotes.
}

QString onOneLine(QString value)
{
    for (QChar &letter : value) {
        if (letter.category() == QChar::Other_Control)
            letter = u' ';
    }
    return value;
}

QString writtenFor(const QString &value, TextKind kind)
{
    switch (kind) {
    case TextKind::Url:
    case TextKind::Form:
        return QString::fromLatin1(QUrl::toPercentEncoding(value));
    case TextKind::Header:
        return onOneLine(value);
    case TextKind::Json:
        return jsonEscaped(value);
    case TextKind::Plain:
        break;
    }
    return value;
}

} // namespace

QByteArray fill(const QString &text, const Placeholders &values, TextKind kind)
{
    QString result;
    qsizetype at = 0;
    for (const QRegularExpressionMatch &match : placeholderForm().globalMatch(text)) {
        const auto value = values.constFind(match.captured(1));
        if (value == values.constEnd())
            continue;
        result += QStringView(text).mid(at, match.capturedStart() - at);
        result += match.capturedView(1) == kSecretPlaceholder ? *value : writtenFor(*value, kind);
        at = match.capturedEnd();
    }
    result += QStringView(text).mid(at);
    return result.toUtf8();
}

std::pair<QString, QString> misspeltPlaceholder(const QString &text, const QStringList &known)
{
    for (const QRegularExpressionMatch &match : placeholderForm().globalMatch(text)) {
        const QString word = match.captured(1);
        const QString meant = nearestWord(word, known);
        if (!known.contains(word) && !meant.isEmpty())
            return {word, meant};
    }
    return {};
}

} // namespace clustd::drivers
