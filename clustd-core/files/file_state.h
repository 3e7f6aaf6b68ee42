#pragma once

#include <QByteArray>
#include <QJsonArray>
#include <QJsonObject>

#include <map>

namespace clustd::files {

/// What is at one path. Only the members up to `content` are compared.
struct FileState
{
    enum class Kind : char { Absent = '-', File = 'f', Directory = 'd', Link = 'l' };

    Kind kind = Kind::Absent;
    uint mode = 0;
    QByteArray owner = {}; ///< A name, or a number if the account has no name.
    QByteArray group = {};
    QByteArray content = {}; ///< A file's SHA-256 in hexadecimal, or a link's target.
    qint64 size = 0;
    qint64 modifiedAt = 0; ///< Seconds since 1970.
    bool holdsExceptions = false; ///< The directory has entries, at any depth, that are not listed.
    bool isMountPoint = false;
    bool hasAcl = false; ///< Also true for capabilities. Only `clustd sync` sets it.

    /// Returns all that is compared, in one text. Stored versions depend on its form.
    [[nodiscard]] QByteArray identity() const;
    [[nodiscard]] QJsonArray toJson() const;
    [[nodiscard]] static FileState fromJson(const QJsonValue &json);

    friend bool operator==(const FileState &a, const FileState &b)
    {
        return a.identity() == b.identity();
    }
};

/// The entries that exist, by absolute path. A directory sorts before its contents.
using Manifest = std::map<QByteArray, FileState>;

[[nodiscard]] FileState stateIn(const Manifest &manifest, const QByteArray &path);
/// Returns true if @p path is a file or link, or has one below it.
[[nodiscard]] bool hasContent(const Manifest &manifest, const QByteArray &path);
[[nodiscard]] QJsonObject manifestToJson(const Manifest &manifest);
[[nodiscard]] Manifest manifestFromJson(const QJsonObject &json);

/// JSON carries each byte of a name as one character, so that any encoding survives.
[[nodiscard]] inline QString bytesToJson(const QByteArray &bytes)
{
    return QString::fromLatin1(bytes);
}
[[nodiscard]] inline QByteArray bytesFromJson(const QJsonValue &json)
{
    return json.toString().toLatin1();
}
/// Returns @p path for a message, on one line.
[[nodiscard]] QString shownPath(const QByteArray &path);

} // namespace clustd::files
