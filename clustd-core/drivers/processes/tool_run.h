#pragma once

#include "drivers/processes/command_run.h"
#include "drivers/processes/memory_file.h"
#include "util/result.h"

#include <QObject>
#include <QStringList>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// The line with the reason in what a tool has printed: what comes after it tells
/// how the tool cleans up. @param otherwise where it has printed nothing
[[nodiscard]] QString reasonIn(const QStringList &printed, const QString &otherwise);

/// One short command, what it is told, and all that it prints. One at a time.
///
/// Thread: the chain's. Owner: QObject parent. Errors: System, with the last line of what it said.
class ToolRun : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;
    ~ToolRun() override { delete m_run; }

    using Then = std::function<void(const Result<QStringList> &lines)>;
    /// @param what names it in the error; @param input what it reads, empty: nothing
    void start(ChildSpec spec, const QString &what, Duration timeout, Then then,
        const QByteArray &input = {});
    /// The tool's answer, a failure, comes once it is gone.
    void cancel()
    {
        if (m_run)
            m_run->cutShort(QStringLiteral("something else is to be done"));
    }
    [[nodiscard]] bool isRunning() const { return m_run != nullptr; }

Q_SIGNALS:
    /// All that it has printed, before its answer.
    void said(const QStringList &lines);

private:
    CommandRun *m_run = nullptr;
    std::optional<MemoryFile> m_input;
    std::optional<MemoryFile> m_output;
};

} // namespace clustd::drivers
