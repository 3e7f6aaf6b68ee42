#pragma once

#include "runner/admissions.h"
#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"

namespace clustd::daemon {

/// Writes who has joined or left into `cluster.machines` of this machine's file, once each, and has
/// it reloaded. Nothing else of the file is ever changed.
///
/// Thread: the runner's main thread. Owner: the runner. Errors: the alarm `admission-waits`.
class MachineList
{
public:
    /// All outlive this object.
    MachineList(const config::Config &config, const KeptConfig &kept, runner::DaemonLine &line,
        runner::ServicesHost &host);

    /// What a daemon has heard; ignored unless it is signed and new.
    void admit(const QString &line);
    /// There is another daemon, or the configuration was read again.
    void follow();
    /// Adds what a machine that joins needs beside the file.
    void complete(runner::ConfigReadFor &answer) const;

private:
    /// @return why the file cannot have what waits; empty: it has it now
    [[nodiscard]] QString write(const QByteArray &read, const QByteArray &wanted);

    const QString m_file;
    const QString m_stateFolder;
    const QString m_self;
    const KeptConfig &m_kept;
    runner::DaemonLine &m_line;
    runner::ServicesHost &m_host;
    runner::Admissions m_heard; ///< Since this process began
    QByteArray m_written; ///< The file, while its reload is to come
};

} // namespace clustd::daemon
