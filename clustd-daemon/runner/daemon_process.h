#pragma once

#include "drivers/processes/account.h"
#include "util/descriptor.h"
#include "util/result.h"

#include <QByteArray>
#include <QObject>
#include <QSocketNotifier>

#include <memory>
#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::daemon {

/// This program once more, as a child that serves it: with the same arguments, session and output,
/// and with files of ours. It dies with us.
///
/// Thread: the main one. Owner: whoever made it; one that still runs is killed with it.
class DaemonProcess : public QObject
{
    Q_OBJECT
public:
    /// What tells the child which files it has got: "7,8".
    static constexpr const char *kFilesName = "CLUSTD_DAEMON_FILES";
    /// Holds the runner's kProtocolVersion. A daemon with another version refuses to start.
    static constexpr const char *kLanguageName = "CLUSTD_DAEMON_LANGUAGE";
    /// This very file, also where an upgrade has put another one in its place.
    static constexpr const char *kSameProgram = "/proc/self/exe";

    DaemonProcess() = default;
    ~DaemonProcess() override;

    /// What it may do: as little as it can do its work with.
    struct Rights
    {
        std::optional<drivers::Account> account; ///< Nothing: as this process
        bool bindsLowPorts = false; ///< Until it says giveUpPorts()
    };
    /// Once per object. @p files stay open here. Errors: System.
    [[nodiscard]] Result<void> start(const QByteArray &program, char **argv,
        const std::vector<int> &files, const Rights &rights);

    /// In the child: the files, in the order of start(). Nothing in any other process. What it
    /// starts in turn does not inherit them.
    [[nodiscard]] static std::vector<Descriptor> inherited();

    /// In the child: others of its user cannot look into it, nor does a core dump show its secret.
    static void hideMemory();

    /// In the child: it has bound its ports, and keeps no right that its user does not have.
    static void giveUpPorts();

    void kill() const;
    /// The daemon does nothing more until resume(). Waits until that is so; false: it is not soon.
    [[nodiscard]] bool suspend() const;
    void resume() const;
    /// The daemon waits for a processor, so its silence says nothing of it.
    [[nodiscard]] bool isStarved() const;

Q_SIGNALS:
    /// @param status of waitpid(2)
    void ended(int status);

private:
    void reap();

    pid_t m_pid = 0;
    Descriptor m_handle; ///< pidfd_open(2)
    std::unique_ptr<QSocketNotifier> m_end;
};

} // namespace clustd::daemon
