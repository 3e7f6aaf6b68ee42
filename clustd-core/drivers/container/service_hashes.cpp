#include "drivers/container/service_hashes.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ServiceHashes::ServiceHashes(const ProcessScope &scope, const QString &driver)
    : m_file(scope, driver, u"hashes"_s)
    , m_reproducibleFile(scope, driver, u"reproducible"_s)
{
    const QStringList lines = QString::fromUtf8(m_file.readAll()).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &line : lines)
        m_hashes[line.section(u' ', 0, 0)] = line.section(u' ', 1);
}

void ServiceHashes::record(const Containers &containers)
{
    const QMap<QString, QString> before = m_hashes;
    for (const Container &one : containers) {
        if (one.isOneOff || one.source.configHash.isEmpty())
            continue;
        // If a container shares a namespace, its hash includes the ID of the other container.
        m_hashes[one.composeService]
            = one.namespaceOwnerContainerIds.isEmpty() ? one.source.configHash : QString();
    }
    if (m_hashes == before)
        return;
    QString text;
    for (const auto &[service, hash] : m_hashes.asKeyValueRange())
        text += service + u' ' + hash + u'\n';
    m_file.writeOrWarn(text.toUtf8());
}

void ServiceHashes::recordReproducible(const QStringList &computed) const
{
    QString text;
    for (const auto &[service, hash] : m_hashes.asKeyValueRange()) {
        if (computed.contains(service + u' ' + hash) || isReproducible(service))
            text += service + u' ' + hash + u'\n';
    }
    if (text.toUtf8() != m_reproducibleFile.readAll())
        m_reproducibleFile.writeOrWarn(text.toUtf8());
}

bool ServiceHashes::isReproducible(const QString &service) const
{
    const QStringList lines = QString::fromUtf8(m_reproducibleFile.readAll()).split(u'\n');
    return lines.contains(service + u' ' + of(service));
}

} // namespace clustd::drivers
