#include "config/release_support.h"

#include "drivers/check_only/check_settings.h"

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

Result<void> checkReleasesSupport(
    const Config &config, const std::vector<control::NodeRow> &machines)
{
    QStringList outdated;
    for (const control::NodeRow &machine : machines) {
        if (!machine.supportsChecks && !machine.version.isEmpty())
            outdated += machine.id;
    }
    const auto check = std::ranges::find_if(config.drivers, drivers::isCheckOnly);
    if (outdated.isEmpty() || check == config.drivers.end())
        return {};
    return fail(ErrorCode::Refused, u"drivers."_s + check->name,
        u"'type: check' is unknown to the earlier release of clustd that runs on %1, so nothing was changed"_s
            .arg(outdated.join(u", "_s)),
        u"upgrade clustd there, restart it if the package has not done so, and try again"_s);
}

} // namespace clustd::config
