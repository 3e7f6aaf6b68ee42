#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/network/server_wait.h"
#include "drivers/processes/command_run.h"

#include <QObject>
#include <QPointer>

#include <functional>

namespace clustd::drivers {

/// One action that asks servers: helper programs one after the other, with pauses between those
/// that are tried again, until it is finished, cut short or out of time.
///
/// Thread: its owner's. Owner: a driver or who else asks, as QObject parent; it deletes itself when
/// it is over.
/// Errors: in the Outcome; done comes exactly once, from the event loop.
class NetworkTask : public QObject
{
    Q_OBJECT
public:
    /// What a helper came to.
    struct Reply
    {
        Outcome outcome;
        QByteArray output; ///< Errors too; at most kOutputBytesMax
    };
    static constexpr qsizetype kOutputBytesMax = qsizetype{1024} * 1024;

    /// @param what "start", "check"; for messages
    NetworkTask(Driver &driver, QString what, const Activation &activation, Duration within,
        Driver::Done done);
    /// For who is no driver. @param mark see helperSpec()
    NetworkTask(QObject &owner, QByteArray mark, QString what, const Activation &activation,
        Duration within, Driver::Done done);

    [[nodiscard]] const Activation &activation() const { return m_activation; }
    [[nodiscard]] Duration left() const;

    /// Runs a helper for @p most, and no longer than the action may take; then goes on with
    /// @p then, unless the task is over by that time.
    void run(const QStringList &argv, const QByteArray &input, Duration most,
        std::function<void(const Reply &)> then);

    /// A server has asked to be left alone for @p pause; zero: it has not.
    void noteWait(Duration pause, const QString &why);

    /// Goes on with @p again after a pause: at least @p pause, which the server has asked for, and
    /// twice as long each time. Where there is no time left for it, the task has failed: @p why,
    /// and @p output, see Outcome.
    void retry(const QString &why, Duration pause, std::function<void()> again,
        const QString &output = {});

    void finish(const Outcome &outcome);
    /// Ends what runs, by force, and the task with it.
    void cutShort();

Q_SIGNALS:
    void askedToWait(const clustd::drivers::ServerWait &wait);

private:
    QObject &m_owner;
    const QByteArray m_mark;
    const QString m_what;
    const Activation m_activation;
    const Instant m_since;
    const Instant m_end;
    PendingAction m_action;
    QPointer<CommandRun> m_run;
    Duration m_pause;
    int m_tries = 1;
    QString m_why; ///< Of the last try that had time to fail
    QString m_output; ///< The same
    bool m_isOver = false;
};

} // namespace clustd::drivers
