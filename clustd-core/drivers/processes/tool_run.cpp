#include "drivers/processes/tool_run.h"

#include <QRegularExpression>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kOutputBytesMax = 1 << 20;

} // namespace

QString reasonIn(const QStringList &printed, const QString &otherwise)
{
    // Matches "pg_rewind: error: ...", "ERROR: ..." and "Error response from daemon: ...".
    static const QRegularExpression form(
        u"\\b(error|fatal)( \\w+){0,3}: "_s, QRegularExpression::CaseInsensitiveOption);
    // Matches warnings such as Docker's "WARNING: Error loading config file: ...", which precede
    // the real error.
    static const QRegularExpression warning(
        u"^\\W*warn|\\blevel=warn"_s, QRegularExpression::CaseInsensitiveOption);
    QStringList lines = printed;
    lines.removeIf([](const QString &line) { return warning.match(line).hasMatch(); });
    const auto reason = std::find_if(lines.cbegin(), lines.cend(),
        [](const QString &line) { return form.match(line).hasMatch(); });
    return reason != lines.cend() ? *reason : lines.isEmpty() ? otherwise : lines.constLast();
}

void ToolRun::start(ChildSpec spec, const QString &what, Duration timeout, ResultCallback then,
    const QByteArray &input)
{
    Result<MemoryFile> output = MemoryFile::room(kOutputBytesMax);
    Result<MemoryFile> inputFile = MemoryFile::of(input);
    if (!output || !inputFile) {
        QMetaObject::invokeMethod(
            this, [then, why = output ? inputFile.error() : output.error()] { then(fail(why)); },
            Qt::QueuedConnection);
        return;
    }
    m_outputFile.emplace(std::move(*output));
    m_stdinFile.emplace(std::move(*inputFile));
    spec.output = m_outputFile->descriptor();
    spec.input = m_stdinFile->descriptor();
    auto *run = new CommandRun(this);
    m_runningCommand = run;
    run->start(spec, what, {timeout, Duration::zero(), kKillWithin},
        [this, run, then = std::move(then)](const Outcome &outcome) {
            run->deleteLater();
            if (run != m_runningCommand) { // This run was cancelled, and the next run has begun.
                then(fail(ErrorCode::System, {}, outcome.why));
                return;
            }
            m_runningCommand = nullptr;
            const QStringList lines
                = QString::fromUtf8(m_outputFile->written()).split(u'\n', Qt::SkipEmptyParts);
            m_outputFile.reset();
            m_stdinFile.reset();
            Q_EMIT outputCollected(lines);
            if (outcome.isOk)
                then(lines);
            else
                then(fail(ErrorCode::System, {}, reasonIn(lines, outcome.why)));
        });
}

} // namespace clustd::drivers
