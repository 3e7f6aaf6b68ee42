#pragma once

#include "drivers/container/container.h"
#include "drivers/container/container_needs.h"
#include "drivers/container/container_settings.h"
#include "drivers/container/docker_command.h"
#include "drivers/contract/pending_action.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>
#include <QSet>
#include <QTimer>

#include <algorithm>
#include <functional>

namespace clustd::drivers {

/// The containers of one driver, by the commands of Docker and Compose.
///
/// Thread: the chain's. Owner: QObject parent.
/// Errors: System, with the line of a command's output that says why; each answer comes once, from
/// the event loop, and not at all after cancel().
class Docker : public QObject
{
    Q_OBJECT
public:
    using ResultCallback = std::function<void(const Result<void> &)>;
    using ListCallback = std::function<void(const Result<Containers> &)>;
    using DescribeCallback = std::function<void(const Result<QList<ContainerRequirements>> &)>;
    enum class ImagePolicy {
        PullOrBuild, ///< Or built, where they are missing
        LocalOnly
    };

    explicit Docker(const ContainerSettings &settings, QObject *parent = nullptr);

    /// How long the engine may take for a question: `timeouts.check`, and at least 5 s.
    void setTimeout(Duration check) { m_replyTimeout = std::max(check, kReplyTimeoutMin); }
    [[nodiscard]] Duration timeout() const { return m_replyTimeout; }

    /// Whether askComposeVersion() should be called before containers are created or started.
    [[nodiscard]] bool needsComposeVersion() const;
    /// Asks a stand-alone `docker-compose` for its version; see hasCompose2().
    void askComposeVersion(const ResultCallback &then);

    /// Those that run and those that do not, in the order in which they were made: that of their
    /// `depends_on`. @param known ids of an earlier list: while one of them runs it is still ours,
    /// whatever its name or that of its project is by now
    void list(const QStringList &known, const ListCallback &then);
    /// How Compose was told the files of what is there of the project; empty: it finds them itself.
    void findOptions(const std::function<void(const QStringList &)> &then);
    /// Makes those that a project lacks. Leaves the others as they are.
    void create(ImagePolicy images, Duration timeout, const ResultCallback &then);
    void describe(const Containers &containers, Duration timeout, const DescribeCallback &then);
    /// Gives those that do not run the networks back that were removed, as far as that can be done.
    void reconnectNetworks(
        const Containers &containers, Duration timeout, const std::function<void()> &then);
    /// Compose 1 creates a container with `network_mode: service:X` on the default network unless X
    /// runs. This starts X and creates such containers again. @p then is told whether there were
    /// any.
    void joinServiceNetworks(const Containers &containers, Duration timeout,
        const std::function<void(const Result<bool> &)> &then);
    /// Starts those that do not run, in their order; of a project those that `docker compose start`
    /// would.
    void start(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Those of a project that it would not.
    void startExplicitly(
        const Containers &containers, Duration timeout, const ResultCallback &then);
    /// One that has ended.
    void startExited(const Container &container, Duration timeout, const ResultCallback &then);
    /// Those that run.
    void restart(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Stops all, in the reverse order, and gives each the time that its file allows.
    void stop(const Containers &containers, Duration timeout, const ResultCallback &then);
    /// Docker starts none of them by itself any more.
    void disableRestartPolicy(const Containers &containers, const ResultCallback &then);

    /// A command of Compose, with `options`, or else the files of the containers of the last
    /// list().
    [[nodiscard]] ChildSpec compose(const QStringList &arguments) const;

    /// Drops all calls that are under way. What Docker has accepted it finishes all the same.
    void cancel();

Q_SIGNALS:
    /// Compose could not say which containers are the project's. It may by now.
    void listRetryDue();

private:
    void run(ChildSpec spec, Duration timeout,
        const std::function<void(const Result<QStringList> &)> &then);
    void runWithoutOutput(ChildSpec spec, Duration timeout, const ResultCallback &then);
    void runAllIgnoringErrors(
        const QList<ChildSpec> &commands, Duration timeout, const std::function<void()> &then);
    [[nodiscard]] ChildSpec createCommand(ImagePolicy images, const QStringList &services) const;
    void queryProjectContainers(const Containers &all, const std::function<void()> &then);
    void queryExtraFileContainers(const Containers &all, const std::function<void()> &then);
    [[nodiscard]] bool shouldUseCompose(const Containers &containers) const;
    [[nodiscard]] bool isUndeclared(const Container &one) const;
    [[nodiscard]] bool isHook(const Container &one) const;
    [[nodiscard]] bool belongsToDriver(const Container &one, const QStringList &known) const;

    static constexpr Duration kReplyTimeoutMin = std::chrono::seconds(5);

    const ContainerSettings m_settings;
    Duration m_replyTimeout = kReplyTimeoutMin;
    QSet<QString> m_classifiedIds; ///< Ids of which Compose has said whether they are the project's
    QSet<QString> m_declaredIds; ///< Those of the services that its files have
    QSet<QString> m_services; ///< The names of those services
    QString m_project; ///< The name; empty: not known, or it has no container
    QStringList m_options; ///< For compose(); empty: Compose finds the files by itself
    QTimer m_listRetryTimer;
    PendingAction m_calls; ///< Since the last cancel()
};

/// Whether Docker::joinServiceNetworks() may have work to do; far quicker than asking Compose.
[[nodiscard]] bool mayHaveServiceNetworks(const QString &folder);

/// Whether the files of the project in @p folder have changed since the last one of @p containers
/// was made.
[[nodiscard]] bool areProjectFilesNewer(const QString &folder, const Containers &containers);

} // namespace clustd::drivers
