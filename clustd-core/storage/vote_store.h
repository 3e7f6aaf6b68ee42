#pragma once

#include "storage/machine_names.h"
#include "storage/state_file.h"
#include "storage/state_store.h"
#include "util/trusted_path.h"

#include <QThread>

#include <map>
#include <mutex>

namespace clustd::storage {

/// Who could change the state folder, or what this machine reads in it, could make it vote twice.
/// Nothing where nobody can, or where there is none yet. Thread: any; reads the folder.
[[nodiscard]] std::optional<PathFault> stateDistrust(const QString &directory);

/// The state folder of this machine. Writes run on a worker thread, so that a hung disk never
/// blocks the thread that decides.
class VoteStore : public StateStore
{
    Q_OBJECT
public:
    VoteStore(QString directory, StateOwner owner, QObject *parent = nullptr);
    /// Waits for the write under way.
    ~VoteStore() override;

    /// Makes the folder and locks it against a second daemon. It must pass the gate of
    /// util/trusted_path.h. Writes go to this folder until the end, wherever its path leads; that
    /// it was moved, probed() tells. To be called before everything else. Errors: System, Storage.
    [[nodiscard]] Result<void> open();
    /// How the machines are called now; to be called before load().
    void setNames(MachineNames present) { m_names = std::move(present); }
    /// A vote of this machine under a former name is taken over (T5). Of another machine or
    /// cluster it is set aside, as by setAside(): the folder was copied.
    [[nodiscard]] Result<std::optional<election::DurableState>> load() override;
    [[nodiscard]] QByteArray loadFile(const QString &name) const override;

    void write(const election::DurableWrite &write) override;
    void setAside(const QString &why) override;
    void writeFile(const QString &name, const QByteArray &bytes) override;
    void probe() override;

    [[nodiscard]] QString directory() const override { return m_directory; }

Q_SIGNALS:
    /// After probed(): the folder or the vote in it was deleted. Only a restart makes it anew, and
    /// learns the state from the other machines (V4).
    void deleted(const QString &why);

private:
    /// The folder with the lock that is held in it.
    struct Place
    {
        TrustedFolder folder;
        Descriptor lock;
    };
    [[nodiscard]] static Result<Place> openPlace(const QString &directory);
    [[nodiscard]] Result<std::optional<election::DurableState>> readState(
        const TrustedFolder &folder) const;
    [[nodiscard]] bool setStrangerAside() const;
    [[nodiscard]] bool moveVoteAside(
        const std::optional<election::Commitment> &replacement = {}) const;
    [[nodiscard]] bool isDeleted() const;
    void drain();

    QString m_directory;
    StateOwner m_owner;
    // The worker's alone, from the first write or probe on:
    std::optional<Place> m_place; ///< From open() on
    bool m_hasVote = false; ///< Stored or loaded
    bool m_hasProbePassed = false; ///< The last probe found no fault.
    QByteArray m_commitment; ///< As stored
    MachineNames m_names;

    QThread m_thread;
    QObject *m_worker; ///< Lives in m_thread; its only task is to run drain() there

    std::mutex m_mutex; ///< Guards what the worker takes over
    std::optional<election::DurableWrite> m_waiting;
    bool m_hasFailed = false; ///< Touched by the worker alone
    std::map<QString, QByteArray> m_waitingFiles;
};

} // namespace clustd::storage
