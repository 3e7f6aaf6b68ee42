#pragma once

#include "arguments.h"
#include "config/config_loader.h"
#include "provisioning/host_setup.h"
#include "provisioning/new_config_file.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::daemon {

/// What `init` and `join` do to this machine beside writing its configuration: they look, say what
/// they would change, and change it only then. Thread: main; all block.
class FirstStart
{
public:
    /// What sets this machine's port, and therefore how the user can change it.
    enum class PortSource { InitOptions, JoinOptions, InviterFile, OwnFile };

    /// Both outlive this.
    FirstStart(const Arguments &arguments, const provisioning::NewConfigFile &file,
        provisioning::Unfinished::Kind kind);

    /// --replace-keepalived, --force, --no-start, --if-needed and --yes.
    [[nodiscard]] static QList<QCommandLineOption> options();
    /// Prints the errors and warnings of @p loaded, also beside the other instances of this
    /// machine. False: there are errors.
    [[nodiscard]] static bool accept(config::Loaded &loaded, const Arguments &arguments);

    /// Whether an interrupted command with the same @p key has written the configuration, so that
    /// only HostSetup::start() is left to do.
    [[nodiscard]] bool resumes(const QString &key);
    /// Why the configuration must not be written, with any command that is unfinished here.
    [[nodiscard]] std::optional<Error> conflict() const;
    [[nodiscard]] provisioning::HostSetup &setup() { return m_setup; }

    /// False: that is left to the user, by --no-start or as there is no unit for the file.
    [[nodiscard]] bool startsClustd() const { return m_startsClustd; }
    /// The command with which the user starts clustd: through its unit, if it has one.
    [[nodiscard]] QString startCommand() const;
    /// " -i db"
    [[nodiscard]] QString instanceOption() const { return m_instance.option(); }

    /// Prints all that would keep the port or the drivers from working. False: there is an error
    /// among it. Changes nothing.
    /// @param mayAsk somebody can be asked whether keepalived is to go
    [[nodiscard]] bool look(const config::Config &config, bool mayAsk, PortSource source);
    /// Prints which running services fail their own health checks. Returns false if clustd must not
    /// take them over.
    [[nodiscard]] static bool checkServiceHealth(const config::Config &config);
    /// Ends a command that cannot go on after look(): prints the reply for --json.
    [[nodiscard]] ExitCode reportNotReady() const;
    [[nodiscard]] bool replacesKeepalived() const { return !m_addressOfKeepalived.isEmpty(); }
    /// Whether look() found an enabled unit that would start on a non-master too.
    [[nodiscard]] bool hasUngatedEnabledUnit() const { return m_hasUngatedEnabledUnit; }
    /// The part of changes() that also applies if this command does not start clustd.
    [[nodiscard]] QStringList dataWarnings() const;
    /// The data that look() has found, and that will not follow the service.
    [[nodiscard]] const QList<drivers::Finding> &localData() const { return m_localData; }
    /// What clearTheWay() will do, and which data will not follow the service, for people.
    [[nodiscard]] QStringList changes() const;

    /// Records the command under @p key, with @p details. Nobody but clustd starts what its drivers
    /// name from now on. Errors: as HostSetup.
    [[nodiscard]] Result<void> clearTheWay(
        const config::Loaded &loaded, const QString &key, QJsonObject details = {});

private:
    [[nodiscard]] bool lookAtKeepalived(const config::Config &config, bool mayAsk);
    /// Returns how the user makes this command use @p port.
    [[nodiscard]] QString portAdvice(
        const config::Config &config, quint16 port, PortSource source) const;

    const Arguments &m_arguments;
    const provisioning::NewConfigFile &m_file;
    const config::Instance m_instance;
    const bool m_startsClustd;
    provisioning::HostSetup m_setup;
    QStringList m_warnings; ///< Those that look() has printed
    QList<drivers::Finding> m_localData;
    QStringList m_enabledUnits;
    bool m_hasUngatedEnabledUnit = false;
    QString m_addressOfKeepalived; ///< Empty: none is in the way
};

} // namespace clustd::daemon
