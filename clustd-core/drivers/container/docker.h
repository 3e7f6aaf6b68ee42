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
    using Then = std::function<void(const Result<void> &)>;
    using Listed = std::function<void(const Result<Containers> &)>;
    using Described = std::function<void(const Result<QList<ContainerNeeds>> &)>;
    enum class Images {
        Fetched, ///< Or built, where they are missing
        AsTheyAre
    };

    explicit Docker(const ContainerSettings &settings, QObject *parent = nullptr);

    /// How long the engine may take for a question: `timeouts.check`, and at least 5 s.
    void setTimeout(Duration check) { m_answerWithin = std::max(check, kAnswerWithin); }
    [[nodiscard]] Duration timeout() const { return m_answerWithin; }

    /// Whether askComposeVersion() should be called before containers are created or started.
    [[nodiscard]] bool needsComposeVersion() const;
    /// Asks a stand-alone `docker-compose` for its version; see hasCompose2().
    void askComposeVersion(const Then &then);

    /// Those that run and those that do not, in the order in which they were made: that of their
    /// `depends_on`. @param known ids of an earlier list: while one of them runs it is still ours,
    /// whatever its name or that of its project is by now
    void list(const QStringList &known, const Listed &then);
    /// How Compose was told the files of what is there of the project; empty: it finds them itself.
    void findOptions(const std::function<void(const QStringList &)> &then);
    /// Makes those that a project lacks. Leaves the others as they are.
    void create(Images images, Duration within, const Then &then);
    void describe(const Containers &containers, Duration within, const Described &then);
    /// Gives those that do not run the networks back that were removed, as far as that can be done.
    void rejoin(const Containers &containers, Duration within, const std::function<void()> &then);
    /// Compose 1 creates a container with `network_mode: service:X` on the default network unless X
    /// runs. This starts X and creates such containers again. @p then is told whether there were
    /// any.
    void joinServiceNetworks(const Containers &containers, Duration within,
        const std::function<void(const Result<bool> &)> &then);
    /// Starts those that do not run, in their order; of a project those that `docker compose start`
    /// would.
    void start(const Containers &containers, Duration within, const Then &then);
    /// Those of a project that it would not.
    void startAlso(const Containers &containers, Duration within, const Then &then);
    /// One that has ended.
    void startAgain(const Container &container, Duration within, const Then &then);
    /// Those that run.
    void restart(const Containers &containers, Duration within, const Then &then);
    /// Stops all, in the reverse order, and gives each the time that its file allows.
    void stop(const Containers &containers, Duration within, const Then &then);
    /// Docker starts none of them by itself any more.
    void takePolicyOff(const Containers &containers, const Then &then);

    /// A command of Compose, with `options`, or else the files of the containers of the last
    /// list().
    [[nodiscard]] ChildSpec compose(const QStringList &arguments) const;

    /// Drops all calls that are under way. What Docker has accepted it finishes all the same.
    void cancel();

Q_SIGNALS:
    /// Compose could not say which containers are the project's. It may by now.
    void unsure();

private:
    void run(ChildSpec spec, Duration within,
        const std::function<void(const Result<QStringList> &)> &then);
    void order(ChildSpec spec, Duration within, const Then &then);
    void tryEach(
        const QList<ChildSpec> &commands, Duration within, const std::function<void()> &then);
    [[nodiscard]] ChildSpec makingCommand(Images images, const QStringList &services) const;
    void askCompose(const Containers &all, const std::function<void()> &then);
    void askForFurther(const Containers &all, const std::function<void()> &then);
    [[nodiscard]] bool isForCompose(const Containers &containers) const;
    [[nodiscard]] bool isUndeclared(const Container &one) const;
    [[nodiscard]] bool isHook(const Container &one) const;
    [[nodiscard]] bool isOurs(const Container &one, const QStringList &known) const;

    static constexpr Duration kAnswerWithin = std::chrono::seconds(5);

    const ContainerSettings m_settings;
    Duration m_answerWithin = kAnswerWithin;
    QSet<QString> m_judged; ///< Ids of which Compose has said whether they are the project's
    QSet<QString> m_declared; ///< Those of the services that its files have
    QSet<QString> m_services; ///< The names of those services
    QString m_project; ///< The name; empty: not known, or it has no container
    QStringList m_options; ///< For compose(); empty: Compose finds the files by itself
    QTimer m_unsure;
    PendingAction m_calls; ///< Since the last cancel()
};

/// Whether Docker::joinServiceNetworks() may have work to do; far quicker than asking Compose.
[[nodiscard]] bool mayHaveServiceNetworks(const QString &folder);

/// Whether the files of the project in @p folder have changed since the last one of @p containers
/// was made.
[[nodiscard]] bool isProjectNewer(const QString &folder, const Containers &containers);

} // namespace clustd::drivers
