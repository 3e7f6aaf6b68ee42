#include "drivers/container/original_restart_policies.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

OriginalRestartPolicies::OriginalRestartPolicies(const ProcessScope &scope, const QString &driver)
    : m_file(scope, driver, u"containers"_s)
{
    for (const QString &line : QString::fromUtf8(m_file.readAll()).split(u'\n', Qt::SkipEmptyParts))
        m_policyByContainerId[line.section(u' ', 0, 0)] = line.section(u' ', 1);
}

Result<void> OriginalRestartPolicies::record(const Containers &containers)
{
    QHash<QString, QString> newPolicies;
    QByteArray text;
    for (const Container &one : containers) {
        newPolicies[one.id] = one.originalRestartPolicy;
        text += one.id.toUtf8() + ' ' + one.originalRestartPolicy.toUtf8() + '\n';
    }
    if (std::exchange(m_policyByContainerId, newPolicies) == newPolicies && !m_isFileOutdated)
        return {};
    Result<void> stored = m_file.write(text);
    m_isFileOutdated = !stored;
    return stored;
}

} // namespace clustd::drivers
