// Waits for data whose volume is mounted late, and starts the server when they appear (rule D10).

#include "drivers/postgresql/postgresql_driver.h"
#include "util/log_categories.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// Completes a start without a server. With a master, the follower rebuilds an empty disk.
void PostgresqlDriver::awaitAbsentData(const DataAbsence &absence)
{
    if (m_activation.isOfMaster())
        return m_actions.fail(absence.problem.alarm().text());
    m_actions.setStep(Step::StoppedOrFailed);
    m_actions.finish(Outcome::ok());
    pollAbsentData({});
}

/// @param reported the text of the alarm that the previous poll has raised
void PostgresqlDriver::pollAbsentData(const QString &reported)
{
    constexpr std::chrono::milliseconds kAbsentDataPollInterval{500};
    const std::optional<DataAbsence> absence = m_database.findAbsence();
    if (!absence && canStartOnReturnedData()) {
        qCInfo(lcDrivers).noquote()
            << u"%1: the data in %2 are back"_s.arg(config().name, m_server.directory().path());
        m_follower.reportRepairProblem({});
        return prepareStart();
    }
    RepairProblem problem = absence
        ? absence->problem
        : RepairProblem{u"a database has appeared in "_s + m_server.directory().path(),
            u"restart clustd here once that directory is complete"_s};
    if (const PathError invalid = settings().pathValidationError();
        absence && !absence->isVolumeMissing && !invalid.isEmpty())
        problem.remedy = u"mount their volume. They cannot be rebuilt, because "_s + invalid.text();
    const QString text = problem.alarm().text();
    if (text != reported) {
        m_follower.reportRepairProblem(problem);
        m_follower.scheduleMasterPoll({});
    }
    m_actions.continueAfter(kAbsentDataPollInterval, [this, text] { pollAbsentData(text); });
}

/// Data without the expected stamp may be a restore that is still running. And if postgresql.conf
/// was absent too, the driver has assumed the default port.
bool PostgresqlDriver::canStartOnReturnedData()
{
    const quint16 defaultPort = PostgresqlSettings().port;
    const bool mayHaveMissedPort = settings().configFileOutsideDataDirectory.isEmpty()
        && settings().port == defaultPort
        && m_server.loadConfig().intValue(u"port"_s, defaultPort) != defaultPort;
    return !mayHaveMissedPort && m_database.hasUsableData()
        && settings().pathValidationError().isEmpty()
        && m_persistentState.generation().recognizes(m_server.directory()).value_or(false);
}

/// Whether the path of the data directory leads to other data than those that the server runs on.
bool PostgresqlDriver::isServerDirectoryHidden()
{
    const bool isRunning = m_actions.isServerUp() || m_actions.step() == Step::Launching
        || m_actions.step() == Step::Promoting;
    // A slow disk would block this thread.
    return isRunning && m_server.disk().pendingWriteAge() < std::chrono::seconds(1)
        && m_persistentState.generation().hasForeignStamp(m_server.directory());
}

/// PostgreSQL writes pg_control by its absolute path, and the other files relative to its working
/// directory. It therefore corrupts a database that is mounted over that directory.
void PostgresqlDriver::discardDataMountedOverServer()
{
    if (!isServerDirectoryHidden())
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 was mounted or replaced while the server ran, which can corrupt it -> a base "
           u"backup will replace it"_s.arg(config().name, m_server.directory().path());
    Result<void> stored = m_persistentState.markDataUnusable();
    if (stored)
        stored = m_persistentState.generation().raise();
    if (!stored)
        m_follower.reportRepairProblem(RepairProblem::fromError(stored.error()));
}

} // namespace clustd::drivers
