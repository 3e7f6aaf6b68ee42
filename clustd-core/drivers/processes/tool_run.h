#pragma once

#include "drivers/processes/command_run.h"
#include "drivers/processes/memory_file.h"
#include "util/result.h"

#include <QObject>
#include <QStringList>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// Returns the line of a tool's output that best explains its failure. This is the first error
/// line, because later lines describe the clean-up. If there is no error line, it is the last line.
/// @param otherwise the text to return if the tool printed nothing but warnings
[[nodiscard]] QString reasonIn(const QStringList &printed, const QString &otherwise);

/// Runs one short command at a time, supplies its standard input and collects its output.
///
/// Thread: the driver chain's thread. Owner: QObject parent.
/// Errors: ErrorCode::System, with the output line that reasonIn() selects.
class ToolRun : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;
    ~ToolRun() override { delete m_runningCommand; }

    using ResultCallback = std::function<void(const Result<QStringList> &lines)>;
    /// Starts the command, and passes its output or its error to the callback.
    /// @param what the command's name in error messages
    /// @param input the command's standard input; may be empty
    void start(ChildSpec spec, const QString &what, Duration timeout, ResultCallback then,
        const QByteArray &input = {});
    /// Aborts the command. The callback receives a failure once the process has exited.
    void cancel()
    {
        if (m_runningCommand)
            m_runningCommand->cutShort(QStringLiteral("was cancelled for another action"));
    }
    [[nodiscard]] bool isRunning() const { return m_runningCommand != nullptr; }

Q_SIGNALS:
    /// Emitted with the command's complete output, before the callback is called.
    void outputCollected(const QStringList &lines);

private:
    CommandRun *m_runningCommand = nullptr;
    std::optional<MemoryFile> m_stdinFile;
    std::optional<MemoryFile> m_outputFile;
};

} // namespace clustd::drivers
