#include "provisioning/secret_removal.h"

#include "config/hidden_secrets.h"
#include "runner/admissions.h"
#include "util/find_by.h"
#include "util/replace_file.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using yaml::YamlNode;

namespace {

constexpr qint64 kFileBytesMax = qint64{2} << 20;
/// It is too short to be accepted as a secret, so no cluster can run with it.
const QString kPlaceholder = u"removed-by-leave"_s;

QByteArray contentOf(const QString &path)
{
    QFile file(path);
    return QFileInfo(path).isFile() && file.open(QIODevice::ReadOnly) ? file.read(kFileBytesMax)
                                                                      : QByteArray();
}

/// Omits the placeholder, and other values that are too short to have been a secret.
QStringList secretsIn(const YamlNode &root)
{
    QStringList secrets = config::secretsOf(root);
    secrets.removeIf([](const QString &one) { return one.toUtf8().size() <= kPlaceholder.size(); });
    return secrets;
}

/// Returns an empty string if the configuration has no `secret_file`.
QString secretFileOf(const YamlNode &root, const QDir &directory)
{
    const YamlNode *cluster = findBy(root.children, &YamlNode::key, u"cluster"_s);
    const YamlNode *path
        = cluster ? findBy(cluster->children, &YamlNode::key, u"secret_file"_s) : nullptr;
    return path ? directory.absoluteFilePath(path->text) : QString();
}

QString withPlaceholders(QString text, const QStringList &secrets)
{
    for (const QString &secret : secrets)
        text.replace(secret, kPlaceholder);
    return text;
}

QJsonValue toJson(const YamlNode &node, const QStringList &secrets)
{
    if (node.kind == YamlNode::Kind::Null)
        return {};
    if (node.kind == YamlNode::Kind::Scalar)
        return withPlaceholders(node.text, secrets);
    QJsonArray list;
    QJsonObject map;
    for (const YamlNode &child : node.children) {
        if (node.kind == YamlNode::Kind::List)
            list += toJson(child, secrets);
        else
            map[withPlaceholders(child.key, secrets)] = toJson(child, secrets);
    }
    return node.kind == YamlNode::Kind::List ? QJsonValue(list) : QJsonValue(map);
}

/// Keeps the layout and the comments, unless a secret is written with escapes or on several lines.
/// Returns nothing if @p text is not valid YAML, because its secrets are then unknown.
std::optional<QByteArray> withoutSecrets(const QByteArray &text, const QStringList &secrets)
{
    const yaml::YamlDocument original = yaml::parseYaml(text);
    if (!original.faults.empty())
        return std::nullopt;
    QByteArray edited = withPlaceholders(QString::fromUtf8(text), secrets).toUtf8();
    if (const yaml::YamlDocument reread = yaml::parseYaml(edited);
        reread.faults.empty() && secretsIn(reread.root).isEmpty())
        return edited;
    return QJsonDocument(toJson(original.root, secrets).toObject()).toJson();
}

QStringList filesIn(const QString &directory, const QStringList &patterns = {})
{
    QStringList paths;
    if (directory.isEmpty())
        return paths;
    for (const QString &name : QDir(directory).entryList(patterns, QDir::Files | QDir::Hidden))
        paths += directory + u'/' + name;
    return paths;
}

} // namespace

QStringList removeKeptSecrets(const QString &file, const QString &stateDir)
{
    const QFileInfo info(file);
    // FILE.left comes last, so that a repetition still finds the current secret.
    const QStringList copies{file + u".old"_s, file + u".edited"_s, file + u".left"_s};
    QStringList secrets;
    QStringList secretFiles;
    QStringList linkTargets;
    for (const QString &path : copies + QStringList{file}) {
        const YamlNode root = yaml::parseYaml(contentOf(path)).root;
        secrets += secretsIn(root);
        if (const QString named = secretFileOf(root, info.dir()); QFileInfo::exists(named))
            secretFiles += named;
        linkTargets += QFileInfo(path).symLinkTarget();
    }
    // One secret may be the beginning of another.
    std::ranges::sort(secrets, std::ranges::greater(), &QString::size);

    for (const QString &path : filesIn(info.path(), {u".%1.*.new"_s.arg(info.fileName())})
            + filesIn(stateDir, {u".%1.*.new"_s.arg(QLatin1StringView(runner::kJoinKeyFileName))}))
        QFile::remove(path);
    for (const QString &path : copies) {
        if (!QFileInfo::exists(path))
            continue;
        const std::optional<QByteArray> text = withoutSecrets(contentOf(path), secrets);
        if (!text || !replaceFile(path, *text))
            QFile::remove(path);
    }

    QStringList remaining = secretFiles;
    for (const QString &path : linkTargets + filesIn(info.path()) + filesIn(stateDir)) {
        const QString text = QString::fromUtf8(contentOf(path));
        if (withPlaceholders(text, secrets) != text)
            remaining += path;
    }
    remaining.removeDuplicates();
    for (QString &path : remaining)
        path = u"warning: %1 still contains a secret of the cluster; delete it unless something "
               u"else uses it"_s.arg(path);
    return remaining;
}

} // namespace clustd::provisioning
