#include "drivers/ocf/ocf_sandbox.h"

#include "drop_in.h"
#include "util/mount_table.h"
#include "util/read_file.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

class OcfProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] std::optional<SystemdDropIn> systemdDropIn() const override
    {
        return SystemdDropIn{.pathInClustdRepository = QString::fromLatin1(kDropInSource),
            .content = kDropInText,
            .installedNamePrefix = u"zz-"_s};
    }
};

} // namespace

const TypeProvisioning &ocfProvisioning()
{
    static const OcfProvisioning provisioning;
    return provisioning;
}

bool isInUnitSandbox()
{
    if (!qEnvironmentVariableIsSet("INVOCATION_ID"))
        return false;
    // The sandbox denies access to /proc/1/ns/mnt. But no mount ID occurs in two namespaces.
    const std::vector<MountEntry> own = readMountTable();
    const std::vector<MountEntry> ofInit = parseMountTable(readProcFile(1, "mountinfo"));
    return !own.empty() && !ofInit.empty()
        && std::ranges::find(ofInit, own.front().id, &MountEntry::id) == ofInit.end();
}

} // namespace clustd::drivers
