#pragma once

#include "drivers/container/container.h"
#include "drivers/container/container_settings.h"
#include "drivers/contract/pending_action.h"
#include "drivers/processes/child_process.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>
#include <QSet>
#include <QTimer>

#include <functional>

namespace clustd::drivers {

/// How the commands of this machine's engine are run, never those of another one: what runs
/// elsewhere could not be killed here.
[[nodiscard]] ChildSpec dockerCommand(const QStringList &arguments);
/// A command of Compose 2, or of 1 where there is no other.
[[nodiscard]] ChildSpec composeCommand(const QString &folder, const QStringList &arguments);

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

    explicit Docker(const ContainerSettings &settings, QObject *parent = nullptr);

    /// Those that run and those that do not, in the order in which they were made: that of their
    /// `depends_on`. @param known ids of an earlier list: while one of them runs it is still ours,
    /// whatever its name or that of its project is by now
    void list(const QStringList &known, const Listed &then);
    /// Makes those that a project lacks. Leaves the others as they are.
    void create(Duration within, const Then &then);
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

    /// Drops all calls that are under way. What Docker has accepted it finishes all the same.
    void cancel();

Q_SIGNALS:
    /// Compose could not say which containers are the project's. It may by now.
    void unsure();

private:
    void run(ChildSpec spec, Duration within,
        const std::function<void(const Result<QStringList> &)> &then);
    void order(ChildSpec spec, Duration within, const Then &then);
    void askCompose(const Containers &all, const std::function<void()> &then);
    void askForFurther(const Containers &all, const std::function<void()> &then);
    [[nodiscard]] bool isForCompose(const Containers &containers) const;
    [[nodiscard]] bool isUndeclared(const Container &one) const;
    [[nodiscard]] bool isOurs(const Container &one, const QStringList &known) const;

    const ContainerSettings m_settings;
    QSet<QString> m_judged; ///< Ids of which Compose has said whether they are the project's
    QSet<QString> m_declared; ///< Those of the services that its files have
    QString m_project; ///< The name; empty: not known, or it has no container
    QTimer m_unsure;
    PendingAction m_calls; ///< Since the last cancel()
};

/// Whether the files of the project in @p folder have changed since the last one of @p containers
/// was made.
[[nodiscard]] bool isProjectNewer(const QString &folder, const Containers &containers);

} // namespace clustd::drivers
