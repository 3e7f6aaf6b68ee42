#include "runner/config_revision.h"

#include "crypto/cluster_secret.h"
#include "util/clock.h"
#include "util/log_categories.h"
#include "util/trusted_file.h"
#include "yaml/yaml_document.h"

#include <QDataStream>
#include <QDateTime>
#include <QFile>
#include <QMessageAuthenticationCode>

#include <algorithm>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kFingerprintBytes = 8;
constexpr qsizetype kRevisionFileBytesMax = 256;

void serializeForFingerprint(QDataStream &out, const yaml::YamlNode &node)
{
    out << node.key << node.text;
    for (const yaml::YamlNode &child : node.children) {
        // Leave out `cluster.machines`, because joins and departures change it without `clustd
        // apply`.
        if (node.key == u"cluster" && child.key == u"machines")
            continue;
        out << true;
        serializeForFingerprint(out, child);
    }
    out << false;
}

/// Returns a fingerprint of all configuration keys and values except `cluster.machines`. Comments
/// and layout do not affect it. The fingerprint is a MAC, keyed from the cluster secret, because a
/// plain hash would allow offline guessing of the passwords in the file. Returns an empty string if
/// no key can be derived from the secret.
QString computeConfigFingerprint(const config::Loaded &loaded)
{
    const config::Cluster &cluster = loaded.config->cluster;
    const auto keys = crypto::keysOf(cluster.secret, cluster.name.toStdString());
    const auto credentials
        = keys ? keys->credentialsFor(crypto::PeerRole::Driver, "revision") : fail(keys.error());
    if (!credentials)
        return {};
    QByteArray values;
    QDataStream out(&values, QIODevice::WriteOnly);
    serializeForFingerprint(out, yaml::parseYaml(loaded.yaml).root);
    const QByteArray key(
        reinterpret_cast<const char *>(credentials->psk.data()), crypto::Key32::size());
    return QString::fromLatin1(
        QMessageAuthenticationCode::hash(values, key, QCryptographicHash::Sha256)
            .first(kFingerprintBytes)
            .toHex());
}

QString revisionFilePath(const config::Loaded &loaded)
{
    return loaded.config->stateDir + u'/' + QLatin1StringView(kRevisionFileName);
}

QByteArray readRevisionFile(const config::Loaded &loaded)
{
    return readTrustedFile(revisionFilePath(loaded), kRevisionFileBytesMax).value_or(QByteArray());
}

/// Records a configuration change in the state directory. The file has one line: @p fingerprint,
/// the current time in ISO 8601, and @p how. @p how is "applied" if `clustd apply` made the change,
/// or "edited" for a manual edit.
void writeRevisionFile(const config::Loaded &loaded, const QString &fingerprint, const QString &how)
{
    const QString line = u"%1 %2 %3\n"_s.arg(
        fingerprint, QDateTime::currentDateTimeUtc().toString(Qt::ISODateWithMs), how);
    if (const Result<void> stored = replaceTrustedFile(revisionFilePath(loaded), line.toLatin1());
        !stored)
        qCDebug(lcConfig).noquote() << stored.error().text();
}

} // namespace

QByteArray recordAppliedRevision(const config::Loaded &loaded)
{
    QByteArray previous = readRevisionFile(loaded);
    writeRevisionFile(loaded, computeConfigFingerprint(loaded), u"applied"_s);
    return previous;
}

void restoreRevisionFile(const config::Loaded &loaded, const QByteArray &previous)
{
    if (previous.isEmpty() || !replaceTrustedFile(revisionFilePath(loaded), previous))
        QFile::remove(revisionFilePath(loaded));
}

bool isRevisionRecordOfConfig(const QByteArray &record, const config::Loaded &loaded)
{
    const QString fingerprint = computeConfigFingerprint(loaded);
    return !fingerprint.isEmpty() && record.startsWith(fingerprint.toLatin1() + ' ');
}

ConfigRevision updateRevision(const config::Loaded &loaded)
{
    using namespace std::chrono;
    const QString fingerprint = computeConfigFingerprint(loaded);
    const QStringList words = QString::fromLatin1(readRevisionFile(loaded)).trimmed().split(u' ');
    const QDateTime time = QDateTime::fromString(words.value(1), Qt::ISODateWithMs);
    if (words.value(0) != fingerprint || !time.isValid()) {
        const Instant now = clusterNow();
        writeRevisionFile(loaded, fingerprint, u"edited"_s);
        return {fingerprint, now, false};
    }
    const milliseconds age = std::clamp<milliseconds>(
        milliseconds(time.msecsTo(QDateTime::currentDateTimeUtc())), {}, years(100));
    return {fingerprint, clusterNow() - age, words.value(2) == u"applied"};
}

} // namespace clustd::runner
