#include "drivers/app/program_absence.h"

#include <algorithm>
#include <mutex>
#include <set>

namespace clustd::drivers {

namespace {

struct Absences
{
    std::mutex mutex;
    std::set<const ProgramAbsence *> all;
};

Absences &absences()
{
    static Absences instance;
    return instance;
}

} // namespace

ProgramAbsence::ProgramAbsence(const ProcessScope &scope, const QString &driver, Instant since)
    : m_driverMark(scope.mark(driver))
    , m_since(since)
{
    const std::scoped_lock lock(absences().mutex);
    absences().all.insert(this);
}

ProgramAbsence::~ProgramAbsence()
{
    const std::scoped_lock lock(absences().mutex);
    absences().all.erase(this);
}

bool ProgramAbsence::isOverdue(const ProcessScope &scope, const QString &driver, Instant now)
{
    const QByteArray mark = scope.mark(driver);
    const std::scoped_lock lock(absences().mutex);
    return std::ranges::any_of(absences().all, [&](const ProgramAbsence *absence) {
        return absence->m_driverMark == mark && now - absence->m_since >= kTolerated;
    });
}

} // namespace clustd::drivers
