#include "drivers/driver_types.h"

#include "drivers/contract/builtin_types.h"

namespace clustd::drivers {

DriverTypes driverTypes()
{
    static const DriverType *const types[]{
        execType(),
        appType(),
        vipType(),
        systemdType(),
        containerType(),
        postgresqlType(),
        pgbouncerType(),
        ocfType(),
        webhookType(),
        dnsType(),
        checkType(),
    };
    return types;
}

} // namespace clustd::drivers
