#pragma once

#include "runner/daemon_line.h"
#include "storage/journal_file.h"
#include "storage/vote_store.h"

#include <map>
#include <memory>

namespace clustd::runner {

/// The runner's side of RemoteStore. The state folder stays locked from one daemon to the next.
///
/// Thread: the runner's main thread. Owner: the runner.
class StorageHost : public QObject
{
    Q_OBJECT
public:
    /// @param line outlives this object
    /// @param journal absolute path; empty: none
    StorageHost(
        DaemonLine &line, const QString &directory, storage::StateOwner owner, QString journal);
    ~StorageHost() override;

    /// Locks the folder and reads it. Errors: see VoteStore.
    /// @param names how the machines are called now (T5)
    [[nodiscard]] Result<void> open(const storage::MachineNames &names);
    /// Keeps @p bytes in a small file of the folder, which no daemon can change.
    void keepFile(const QString &name, const QByteArray &bytes);
    /// Like keepFile(), but does not read the file first, so it never blocks.
    void writeFile(const QString &name, const QByteArray &bytes) { m_store.writeFile(name, bytes); }
    /// Adds what is stored.
    void complete(Begin &begin) const;
    /// S7: open() has found the state that `clustd init` writes, so nobody was master yet.
    [[nodiscard]] bool isBeginning() const { return m_isBeginning; }
    /// The last lines of the journal, in a file of memory. Not open: there is none.
    [[nodiscard]] Descriptor past() const;

Q_SIGNALS:
    /// The vote could not be stored, or was set aside: nothing here may go on.
    void failed(const QString &why);
    /// See VoteStore::deleted().
    void deleted(const QString &why);

private:
    void take(const StoreVote &order);
    void take(const SetVoteAside &order) { m_store.setAside(order.why); }
    void take(const StoreFile &order);
    void take(const ProbeStorage &) { m_store.probe(); }
    void take(const JournalLine &order);

    DaemonLine &m_line;
    storage::StateOwner m_owner;
    storage::VoteStore m_store;
    QString m_journalPath;
    std::unique_ptr<storage::JournalFile> m_journal;
    std::map<quint64, StoreVote> m_underWay; ///< By the number of the write
    QByteArray m_vote; ///< As stored
    QByteArray m_commitment; ///< The same
    QByteArray m_settings; ///< As last ordered
    bool m_isBeginning = false;
};

} // namespace clustd::runner
