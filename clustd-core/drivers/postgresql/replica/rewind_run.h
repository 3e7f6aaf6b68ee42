#pragma once

#include "control/control_api.h"
#include "drivers/processes/command_run.h"

#include <QObject>
#include <QStringList>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// What pg_rewind finds out before it changes or fetches anything.
struct RewindPlan
{
    quint64 divergenceLsn = 0; ///< It is 0 if pg_rewind sees no divergence.
    /// The changed blocks, plus every file that is not a table's, including all of pg_wal.
    qint64 bytesToFetch = 0;
};

/// Runs pg_rewind, and follows its output.
///
/// Thread: the driver chain's. Owner: QObject parent. Errors: System, with pg_rewind's message.
class RewindRun : public QObject
{
    Q_OBJECT
public:
    using ResultCallback = std::function<void(const Result<RewindPlan> &)>;
    enum class Mode {
        /// Changes nothing. A complete dry run would fetch as much as a real one, so it is ended as
        /// soon as the plan is known.
        Plan,
        Rewind
    };

    RewindRun(QString driver, QObject *parent);
    ~RewindRun() override { delete m_command; }

    void start(ChildSpec spec, Mode mode, const ResultCallback &then);
    /// Kills pg_rewind. The callback is called once it has exited.
    void cancel();
    [[nodiscard]] bool isRunning() const { return m_command != nullptr; }
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const { return m_progress; }

Q_SIGNALS:
    void progressChanged();

private:
    void handleLine(const QString &line);

    const QString m_driverName;
    CommandRun *m_command = nullptr;
    Mode m_mode = Mode::Plan;
    RewindPlan m_plan;
    std::optional<Instant> m_plannedAt; ///< When pg_rewind completed m_plan.
    QStringList m_lastLines;
    std::optional<control::CopyRow> m_progress;
};

} // namespace clustd::drivers
