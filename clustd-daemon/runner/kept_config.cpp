#include "runner/kept_config.h"

#include "config/config_keys.h"
#include "config/resolved_values.h"

#include <QCryptographicHash>
#include <QDataStream>
#include <QIODevice>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kSumBytes = 32;
constexpr const char *kName = "clustd-config";

struct Content
{
    QString file;
    QByteArray begunWith; ///< YAML
    QByteArray latest; ///< YAML
    QByteArray running; ///< YAML whose drivers are in force
    QList<QByteArray> secrets; ///< Of the latest; the present one first
    QByteArray httpToken; ///< The same
    QList<QByteArray> etcd; ///< Authority, certificate, key, password; the same
    config::Host host; ///< The machine for which the latest was read
    /// What the runner has read from the services' files for `running` and `latest`.
    config::ResolvedValues runningValues;
    config::ResolvedValues latestValues;

    friend QDataStream &operator<<(QDataStream &out, const Content &content)
    {
        out << content.file << content.begunWith << content.latest << content.secrets
            << content.httpToken << content.etcd << content.host.id << content.host.name
            << content.host.addresses << content.running << content.runningValues
            << content.latestValues;
        return out;
    }
    friend QDataStream &operator>>(QDataStream &in, Content &content)
    {
        in >> content.file >> content.begunWith >> content.latest >> content.secrets
            >> content.httpToken >> content.etcd >> content.host.id >> content.host.name
            >> content.host.addresses >> content.running >> content.runningValues
            >> content.latestValues;
        return in;
    }
};

QByteArray checksum(const QByteArray &bytes)
{
    return QCryptographicHash::hash(bytes, QCryptographicHash::Sha256);
}

QByteArray toBytes(const Content &content)
{
    QByteArray bytes;
    QDataStream stream(&bytes, QIODevice::WriteOnly);
    stream << content;
    return bytes;
}

std::optional<Content> fromBytes(const QByteArray &bytes)
{
    QDataStream stream(bytes);
    Content content;
    stream >> content;
    return stream.status() == QDataStream::Ok ? std::optional(content) : std::nullopt;
}

void write(int file, const Content &content)
{
    const QByteArray bytes = toBytes(content);
    // A process may die in the middle: then the sum does not fit.
    const QByteArray all = checksum(bytes) + bytes;
    if (file < 0 || ftruncate(file, 0) != 0)
        return;
    [[maybe_unused]] const ssize_t written
        = pwrite(file, all.constData(), static_cast<std::size_t>(all.size()), 0);
}

std::optional<Content> read(int file)
{
    struct stat info = {};
    if (file < 0 || fstat(file, &info) != 0 || info.st_size <= kSumBytes)
        return std::nullopt;
    QByteArray all(static_cast<qsizetype>(info.st_size), Qt::Uninitialized);
    if (pread(file, all.data(), static_cast<std::size_t>(all.size()), 0) != all.size())
        return std::nullopt;
    const QByteArray bytes = all.mid(kSumBytes);
    if (all.first(kSumBytes) != checksum(bytes))
        return std::nullopt;
    return fromBytes(bytes);
}

QList<QByteArray> filesOf(const config::Etcd &etcd)
{
    return {etcd.authority, etcd.certificate, etcd.key, etcd.password};
}

Content gather(const config::Loaded &loaded, const QByteArray &begunWith)
{
    const config::Cluster &cluster = loaded.config->cluster;
    QList<QByteArray> secrets{cluster.secret};
    secrets.append({cluster.previousSecrets.begin(), cluster.previousSecrets.end()});
    const config::ResolvedValues values = config::collectResolvedValues(*loaded.config);
    return {loaded.config->file, begunWith, loaded.yaml, loaded.yaml, secrets,
        loaded.config->http.token, filesOf(cluster.etcd), loaded.host, values, values};
}

config::Loaded readFor(const config::Host &host, const QByteArray &yaml, const QString &file)
{
    config::LoadOptions options;
    options.host = host;
    return config::parseConfig(yaml, file, options);
}

/// Endpoints and prefix are those of the beginning: until a restart, so is what opens them.
bool isSameEtcd(const config::Config &begun, const config::Config &latest)
{
    return begun.cluster.election == latest.cluster.election
        && begun.cluster.etcd.endpoints == latest.cluster.etcd.endpoints
        && begun.cluster.etcd.prefix == latest.cluster.etcd.prefix;
}

/// What a daemon goes by that has begun with one file and read another since: all that a reload
/// does not change is as it was. The next process of the same incarnation
/// goes by it too, and must not count on a longer lease than the others have promised.
config::Config configInForce(const Content &content)
{
    const config::Config begun = readFor(content.host, content.begunWith, content.file).asFarAsRead;
    config::Config result = readFor(content.host, content.latest, content.file).asFarAsRead;
    const bool isOtherEtcd = !isSameEtcd(begun, result);
    takeKeys(config::KeyRow::AtStart, result, begun);
    if (isOtherEtcd)
        result.cluster.etcd = begun.cluster.etcd;
    if (content.running != content.latest)
        result.drivers = readFor(content.host, content.running, content.file).asFarAsRead.drivers;
    config::applyResolvedValues(result, content.runningValues);
    // A secret_file may be gone by now.
    result.cluster.secret = content.secrets.value(0);
    const QList<QByteArray> previous = content.secrets.mid(1);
    result.cluster.previousSecrets.assign(previous.begin(), previous.end());
    result.http.token = content.httpToken;
    result.cluster.etcd.authority = content.etcd.value(0);
    result.cluster.etcd.certificate = content.etcd.value(1);
    result.cluster.etcd.key = content.etcd.value(2);
    result.cluster.etcd.password = content.etcd.value(3);
    return result;
}

} // namespace

KeptConfig::KeptConfig()
    : m_file(memfd_create(kName, MFD_CLOEXEC))
{
}

KeptConfig::~KeptConfig()
{
    if (m_file >= 0)
        ::close(m_file);
}

void KeptConfig::begin(const config::Loaded &loaded) const
{
    write(m_file, gather(loaded, loaded.yaml));
}

void KeptConfig::reread(const config::Loaded &loaded, const config::Config &begun) const
{
    const std::optional<Content> before = read(m_file);
    Content now = gather(loaded, before ? before->begunWith : loaded.yaml);
    if (before && !isSameEtcd(begun, *loaded.config))
        now.etcd = before->etcd;
    if (before) {
        now.running = before->running;
        now.runningValues = before->runningValues;
    }
    write(m_file, now);
}

void KeptConfig::noteDriversTaken() const
{
    if (std::optional<Content> content = read(m_file)) {
        content->running = content->latest;
        content->runningValues = content->latestValues;
        write(m_file, *content);
    }
}

Result<KeptConfig::Files> KeptConfig::readFiles(const QByteArray &content)
{
    const std::optional<Content> before = fromBytes(content);
    if (!before)
        return Files();
    const config::Loaded latest = readFor(before->host, before->latest, before->file);
    for (const yaml::Finding &fault : latest.findings.faults) {
        // Of the others, some may well be gone by now.
        if (fault.key.startsWith(u"cluster.etcd.") || fault.key.startsWith(u"http."))
            return fail(fault.toError(before->file));
    }
    const config::Config &fresh = latest.asFarAsRead;
    const bool isSame
        = isSameEtcd(readFor(before->host, before->begunWith, before->file).asFarAsRead, fresh);
    return Files{fresh.http.token, isSame ? filesOf(fresh.cluster.etcd) : before->etcd};
}

bool KeptConfig::takeFiles(const Files &files) const
{
    std::optional<Content> content = read(m_file);
    if (!content || (content->httpToken == files.httpToken && content->etcd == files.etcd))
        return false;
    content->httpToken = files.httpToken;
    content->etcd = files.etcd;
    write(m_file, *content);
    return true;
}

config::Loaded KeptConfig::latest() const
{
    const std::optional<Content> content = read(m_file);
    return content ? readFor(content->host, content->latest, content->file) : config::Loaded();
}

QByteArray KeptConfig::latestYaml() const
{
    return read(m_file).value_or(Content()).latest;
}

QByteArray KeptConfig::content() const
{
    const std::optional<Content> content = read(m_file);
    return content ? toBytes(*content) : QByteArray();
}

QByteArray KeptConfig::contentOf(const config::Loaded &loaded)
{
    return toBytes(gather(loaded, loaded.yaml));
}

std::optional<config::Config> KeptConfig::inForce(const QByteArray &content)
{
    const std::optional<Content> all = fromBytes(content);
    return all ? std::optional(configInForce(*all)) : std::nullopt;
}

} // namespace clustd::daemon
