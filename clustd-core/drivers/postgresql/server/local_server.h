#pragma once

#include "drivers/contract/driver.h"
#include "drivers/postgresql/config/password_file.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/data_location.h"
#include "drivers/postgresql/files/disk_probe.h"
#include "drivers/postgresql/server/settings_monitor.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/tool_run.h"

#include <QDateTime>

namespace clustd::drivers {

/// Gives access to the PostgreSQL server on this machine: its sessions, tools, files and log. It
/// does not know the server's role. Thread: the driver chain's. Owner: the driver.
class LocalServer : public AlarmSource
{
    Q_OBJECT
public:
    /// @p activation and @p topology are the driver's current values, and must outlive this object.
    LocalServer(Driver &driver, const Activation &activation, const Topology &topology,
        const SqlSession::Factory &newSession);

    [[nodiscard]] const PostgresqlSettings &settings() const
    {
        return m_driver.config().own.as<PostgresqlSettings>();
    }
    [[nodiscard]] const QString &driverName() const { return m_driver.config().name; }
    [[nodiscard]] const QString &machine() const { return m_driver.scope().node; }
    [[nodiscard]] QString userName() const;

    [[nodiscard]] SqlSession &session() { return m_localSession; }
    [[nodiscard]] SqlSession &slowSession() { return m_longRunningQuerySession; }
    /// Runs SQL text or a Query within `timeouts.check`.
    template <typename Sql, typename Then> void query(const Sql &sql, const Then &then)
    {
        m_localSession.runQuery(sql, m_driver.config().timeouts.check, then);
    }
    /// Runs @p sql and ignores its result.
    void execute(const QString &sql)
    {
        query(sql, [](const auto &) {});
    }

    [[nodiscard]] ChildSpec toolSpec(const QStringList &argv) const;
    [[nodiscard]] ChildSpec psqlSpec(const QString &conninfo) const;
    [[nodiscard]] ToolRun &onlineTool() { return m_onlineToolRunner; }
    void runPgControldata(ToolRun &runner, const ToolRun::ResultCallback &then) const;

    [[nodiscard]] const DataDirectory &directory() const { return m_dataDirectory; }
    [[nodiscard]] const DataLocation &location() const { return m_dataLocation; }
    [[nodiscard]] PasswordFile &passwordFile() { return m_passwordFile; }
    /// Returns the server's options that turn TLS on, if the driver's `connection` needs them. They
    /// go on the command line, because a repair replaces the files with the primary's.
    [[nodiscard]] Result<QStringList> prepareTlsOptions();
    [[nodiscard]] DiskProbe &disk() { return m_diskProbe; }
    [[nodiscard]] SettingsMonitor &settingsMonitor() { return m_settingsMonitor; }
    /// Returns the settings of the files and of `parameters`. While a file is unreadable, it uses
    /// the last complete settings, as the running server does.
    [[nodiscard]] ServerConfig loadConfig() const;
    [[nodiscard]] bool areWritesStalled(qint64 written);
    /// Writes the driver's `parameters` to postgresql.auto.conf, and reloads the running server.
    /// While a file is unreadable, it leaves that to a later checkConfigFiles().
    void applyParameters();
    /// Undoes or reports edits of the running server's configuration that contradict clustd.
    void checkConfigFiles(bool isSynchronous);
    /// Updates hbaFile(). Call it before each launch, because only then does the server read
    /// the setting `hba_file`.
    void locateHbaFile();
    [[nodiscard]] const QString &hbaFile() const { return m_hbaFile; }
    [[nodiscard]] Result<bool> ensureRequiredHbaRules() const;
    void restoreHbaRulesIfFileChanged();

    void clearStartupOutput() { m_startupOutput.clear(); }
    void recordStartupOutput(const QString &line);
    [[nodiscard]] QStringList recentLogLines() const;
    [[nodiscard]] QString lastFatalLogLine() const;

private:
    void restoreParametersIfReset(bool isSynchronous);
    [[nodiscard]] QString readCertificateStamp(const ServerConfig &config) const;

    const Driver &m_driver;
    const Activation &m_activation;
    const Topology &m_topology;
    const DataDirectory m_dataDirectory;
    const DataLocation m_dataLocation;
    PasswordFile m_passwordFile;
    PrivateFile m_certificateFile;
    QString m_loadedCertificateStamp; ///< Identifies the files that the server has loaded.
    QString m_hbaFile;
    mutable std::optional<ServerConfig> m_lastReadableConfig;
    bool m_areParametersDeferred = false;
    SqlSession &m_localSession;
    SqlSession &m_longRunningQuerySession; ///< A second local session, for slow statements.
    /// Runs programs, such as pg_waldump, that may run while the server is running.
    ToolRun m_onlineToolRunner;
    DiskProbe m_diskProbe;
    SettingsMonitor m_settingsMonitor;
    qint64 m_lastFlushedWalPosition = 0; ///< The primary's WAL position at the last check.
    Instant m_walFlushAdvancedAt{}; ///< When m_lastFlushedWalPosition last changed.
    QDateTime m_hbaModifiedAt; ///< The modification time of pg_hba.conf at the last check.
    QStringList m_startupOutput; ///< The last lines that the starting server has printed.
};

} // namespace clustd::drivers
