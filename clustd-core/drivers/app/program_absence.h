#pragma once

#include "drivers/contract/process_scope.h"
#include "util/instant.h"

#include <chrono>

namespace clustd::drivers {

/// The time since an `app` driver last received a request, or began to listen. It lets the
/// preflight check, which runs on another thread, see a missing or hung program. Thread: any.
class ProgramAbsence
{
public:
    /// A program needs some time to connect after a boot or a deployment.
    static constexpr std::chrono::seconds kTolerated{30};

    ProgramAbsence(const ProcessScope &scope, const QString &driver, Instant since);
    ProgramAbsence(const ProgramAbsence &) = delete;
    ProgramAbsence &operator=(const ProgramAbsence &) = delete;
    ~ProgramAbsence();

    /// Returns true if that driver of this process has had no request for kTolerated.
    [[nodiscard]] static bool isOverdue(
        const ProcessScope &scope, const QString &driver, Instant now);

private:
    const QByteArray m_driverMark;
    const Instant m_since;
};

} // namespace clustd::drivers
