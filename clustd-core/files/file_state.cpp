#include "files/file_state.h"

#include "util/escaped_text.h"

#include <algorithm>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

QByteArray FileState::identity() const
{
    return char(kind) + QByteArray::number(mode, 8) + ':' + owner + ':' + group + ':' + content;
}

QJsonArray FileState::toJson() const
{
    return {bytesToJson(QByteArray(1, char(kind))), QString::number(mode, 8), bytesToJson(owner),
        bytesToJson(group), bytesToJson(content), size, hasAcl};
}

FileState FileState::fromJson(const QJsonValue &json)
{
    const QString kind = json[0].toString();
    if (kind.size() != 1 || !u"fdl"_s.contains(kind))
        return {};
    return {Kind(kind.front().toLatin1()), json[1].toString().toUInt(nullptr, 8),
        bytesFromJson(json[2]), bytesFromJson(json[3]), bytesFromJson(json[4]), json[5].toInteger(),
        0, false, false, json[6].toBool()};
}

FileState stateIn(const Manifest &manifest, const QByteArray &path)
{
    const auto found = manifest.find(path);
    return found != manifest.end() ? found->second : FileState();
}

bool hasContent(const Manifest &manifest, const QByteArray &path)
{
    const auto found = manifest.find(path);
    if (found == manifest.end() || found->second.kind != FileState::Kind::Directory)
        return found != manifest.end();
    // "0" is the character after "/".
    return std::any_of(manifest.lower_bound(path + '/'), manifest.lower_bound(path + '0'),
        [](const auto &entry) { return entry.second.kind != FileState::Kind::Directory; });
}

QJsonObject manifestToJson(const Manifest &manifest)
{
    QJsonObject json;
    for (const auto &[path, state] : manifest)
        json.insert(bytesToJson(path), state.toJson());
    return json;
}

Manifest manifestFromJson(const QJsonObject &json)
{
    Manifest manifest;
    for (auto entry = json.begin(); entry != json.end(); ++entry)
        manifest[entry.key().toLatin1()] = FileState::fromJson(entry.value());
    return manifest;
}

QString shownPath(const QByteArray &path)
{
    return visible(QString::fromUtf8(path));
}

} // namespace clustd::files
