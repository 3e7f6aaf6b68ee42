// Waits for data whose volume is mounted late, and starts the server when they appear (rule D10).

#include "drivers/postgresql/postgresql_driver.h"
#include "util/log_categories.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// Completes a start without a server. With a master, the follower rebuilds an empty disk.
void PostgresqlDriver::awaitAbsentData(const DataAbsence &absence)
{
    if (m_activation.isOfMaster())
        return m_actions.fail(absence.problem.alarmText());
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
    if (const QString invalid = settings().pathValidationError();
        absence && !absence->isVolumeMissing && !invalid.isEmpty())
        problem.remedy = u"mount their volume. They cannot be rebuilt, because "_s + invalid;
    const QString text = problem.alarmText();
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

} // namespace clustd::drivers
