#include "yaml/findings.h"

#include "util/escaped_text.h"

#include <algorithm>

namespace clustd::yaml {

using namespace Qt::Literals::StringLiterals;

namespace {

/// "drivers[0].timeouts.stop" is within "drivers[0]", and each within itself.
bool isWithin(const QString &path, const QString &above)
{
    return !above.isEmpty() && path.startsWith(above)
        && (path.size() == above.size() || path[above.size()] == u'.'
            || path[above.size()] == u'[');
}

} // namespace

Error Finding::toError(const QString &file) const
{
    QString where = file;
    if (line > 0)
        where += u':' + QString::number(line);
    if (!key.isEmpty())
        where += u": "_s + key;
    // Keys and paths of the file stand in these as they were written.
    return {ErrorCode::Config, visible(where), visible(what), visible(remedy)};
}

QString Finding::text(const QString &file) const
{
    return toError(file).text();
}

bool Findings::isInDoubt(const QString &path) const
{
    return std::any_of(faults.begin(), faults.end(), [&path](const Finding &fault) {
        return isWithin(fault.key, path) || isWithin(path, fault.key) || isWithin(fault.meant, path)
            || isWithin(path, fault.meant);
    });
}

void Findings::dropConsequences(const std::function<bool(const QString &path)> &isThere)
{
    QStringList misspelt;
    for (const Finding &fault : faults) {
        if (!fault.meant.isEmpty() && !isThere(fault.meant))
            misspelt += fault.meant;
    }
    const auto follows = [&misspelt](const Finding &finding) {
        // What names a cause is none: in 'cluster:x' the key reads like the one that was meant.
        return finding.meant.isEmpty()
            && std::any_of(misspelt.begin(), misspelt.end(),
                [&finding](const QString &meant) { return isWithin(finding.key, meant); });
    };
    faults.removeIf(follows);
    warnings.removeIf(follows);
}

} // namespace clustd::yaml
