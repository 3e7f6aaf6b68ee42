#pragma once

#include "runner/remote/runner_line.h"
#include "storage/journal_file.h"
#include "storage/state_file.h"
#include "storage/state_store.h"

namespace clustd::runner {

/// The state folder as the daemon has it: the runner writes, which has the right to.
///
/// Thread: the cluster thread. Owner: Node. Errors: see StateStore and RunnerLine.
class RemoteStore final : public storage::StateStore
{
    Q_OBJECT
public:
    /// @param line outlives this object
    /// @param begin has what is stored
    RemoteStore(RunnerLine &line, const Begin &begin, QString directory, storage::StateOwner owner);

    [[nodiscard]] Result<std::optional<election::DurableState>> load() override;
    [[nodiscard]] QByteArray loadFile(const QString &name) const override;
    void write(const election::DurableWrite &write) override;
    void setAside(const QString &why) override { m_line.say(SetVoteAside{why}); }
    void writeFile(const QString &name, const QByteArray &bytes) override
    {
        m_line.say(StoreFile{name, bytes});
    }
    void probe() override { m_line.say(ProbeStorage{}); }
    [[nodiscard]] QString directory() const override { return m_directory; }

private:
    void take(const VoteStored &news) { Q_EMIT written(news.write, news.took); }
    void take(const FileNotStored &news) { Q_EMIT fileFailed(news.name, news.why); }
    void take(const FileStored &news) { Q_EMIT fileWritten(news.name); }
    void take(const StorageProbed &news) { Q_EMIT probed(news.why); }

    RunnerLine &m_line;
    QByteArray m_vote;
    QByteArray m_commitment;
    QByteArray m_settings;
    QString m_directory;
    storage::StateOwner m_owner;
};

/// The journal's lines, written by the runner.
class RemoteSink final : public storage::LineSink
{
public:
    explicit RemoteSink(RunnerLine &line)
        : m_line(line)
    {
    }
    void write(const QByteArray &line) override { m_line.say(JournalLine{line}); }

private:
    RunnerLine &m_line;
};

} // namespace clustd::runner
