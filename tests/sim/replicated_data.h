#pragma once

#include "election/election.h"
#include "election/vote_bound.h"
#include "sim/drifting_clock.h"
#include "util/strong_id.h"

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

namespace clustd::sim {

class SimCluster;

/// The usual value of election::DataRules::dataDirectoryHash.
inline constexpr std::uint64_t kDataDirectory = 1;

/// A database that replicates itself, beside the election: whoever serves writes, the others copy,
/// and a write is confirmed once a majority has it (D3), or, of two machines with data, the master
/// alone while the election lets it (D4). A copy whose history has parted is made
/// anew, which takes a while and destroys what was there (D5). Copies replay what they have
/// received, some of them much later.
///
/// It knows no leases: a master that is cut off from the machines of the election may still reach
/// the copies, and they confirm what it writes.
class ReplicatedData
{
public:
    explicit ReplicatedData(SimCluster &cluster);

    void begin();
    /// The service of @p machine is the master's from now on. Reports guarantee 6 if it lacks what
    /// was confirmed.
    void promote(std::size_t machine, Term token);
    /// D7: it has stopped in order, so whoever it reaches has everything.
    void shutDown(std::size_t machine);

    struct Copy
    {
        election::DataPosition position; ///< Before it was touched
        bool isWhole = true;
        std::uint64_t origin = 0; ///< See ServiceRecord::origin
        bool isReplicating = true; ///< See election::DataRead, as for the next.
        std::uint64_t generation = 0;
        std::vector<election::Tenure> history = {};
        election::Tenure markedTenure = {};
    };
    [[nodiscard]] Copy read(std::size_t machine) const;
    /// Takes over the commit rule (J1) and the permission to commit alone (D4).
    void follow(std::size_t machine, const election::Situation &situation);

    /// The machine gets another disk. It is empty, or has another database written under @p token.
    void replaceDisk(std::size_t machine, std::optional<Term> token);
    /// Puts an earlier state of the machine's data back.
    /// @param isNoticed by the driver, which cannot notice it if its own state is restored too
    void restore(std::size_t machine, bool isNoticed);
    /// Gives the machine a new database, which is empty unless @p hasContent.
    void recreate(std::size_t machine, bool hasContent);
    /// Turns the machine's data into a new database with the same content, as pg_upgrade does.
    void upgrade(std::size_t machine);
    /// Replaces the machine's data with a copy from before their last tenure.
    void dropLastTenure(std::size_t machine);
    /// Gives the machine the data that @p source has now.
    void seed(std::size_t machine, std::size_t source) { m_replicas[machine] = m_replicas[source]; }
    /// A firewall keeps the replica from its primary, while the daemons hear each other.
    void setBlocked(std::size_t machine, bool isBlocked)
    {
        m_replicas[machine].isBlocked = isBlocked;
    }
    [[nodiscard]] bool isBlocked(std::size_t machine) const
    {
        return m_replicas[machine].isBlocked;
    }
    [[nodiscard]] bool isBroken(std::size_t machine) const { return m_replicas[machine].isBroken; }
    /// Unmounts or mounts the volume of the machine's data (D10).
    void setAbsent(std::size_t machine, bool isAbsent) { m_replicas[machine].isAbsent = isAbsent; }
    /// Stops the replica's server and keeps it from starting, or starts it again (D15).
    void setBroken(std::size_t machine, bool isBroken);
    /// Makes all but the first record of the machine's log unreadable.
    void damageLog(std::size_t machine) { m_replicas[machine].log.resize(1); }
    /// A repair has left the replica below the position with which it votes (D5).
    void markUnderRepair(std::size_t machine) { m_replicas[machine].isWhole = false; }
    [[nodiscard]] bool knowsPosition(std::size_t machine) const;
    /// J6: reports promise 5 if another server is down for the same reason.
    void restart(std::size_t machine);
    [[nodiscard]] std::size_t committedCount() const { return m_confirmed.size(); }
    /// From now on every commit must survive, whatever the master reports.
    void expectProtection() { m_isProtectionExpected = true; }
    /// From now on a failover may lose at most @p lagMax of the writes that are old enough (D12).
    void expectBoundedLoss(std::size_t lagMax) { m_lossMax = lagMax; }
    /// Every write that the machine with the newest data has now must survive (D13).
    void expectNoLoss();
    void setIdle(bool isIdle) { m_isIdle = isIdle; } ///< Stops or resumes the clients' writes.
    /// From now on only a later driver fails, so a failing master still replicates.
    void keepPrimaryRunning() { m_keepsPrimaryRunning = true; }
    /// A crash has left the last write of the machine incomplete.
    void dropLastWrite(std::size_t machine) { m_replicas[machine].log.pop_back(); }
    /// An administrator has destroyed data beyond what the guarantees assume.
    void forgetCommitted() { m_confirmed.clear(); }
    /// The machines that were restarted, in order.
    [[nodiscard]] const std::vector<std::size_t> &restarts() const { return m_restarts; }

private:
    struct Entry
    {
        Term token;
        std::uint64_t number = 0; ///< No two alike
        friend bool operator==(const Entry &, const Entry &) = default;
    };
    using Log = std::vector<Entry>;
    struct Replica
    {
        Log log; ///< Received
        std::size_t replayed = 0; ///< So much of it
        TrueTime replaysFrom{}; ///< Until then something holds it up
        std::uint64_t origin = 0; ///< 0: nothing yet, and `blank` is its offset
        std::size_t blank = 0;
        bool isWhole = true;
        election::DataPosition before; ///< The newest that it had when it was touched
        bool isBrought = false; ///< It holds a database from outside the cluster.
        bool isBlocked = false;
        bool isAbsent = false;
        bool isBroken = false;
        election::VoteBound bound;
        Term promotedIn;
        election::Tenure markedTenure; ///< D11: it is in the state directory, not in the data.
        std::uint64_t generation = 0;
        TrueTime downUntil{}; ///< For a planned restart.
    };

    /// D4, of a master.
    struct Confirmation
    {
        bool isWaiting = true;
        std::size_t wholeFrom = 0; ///< Who has this, has all that was ever confirmed
        std::uint64_t number = 0; ///< Of what the election was told last
        std::vector<NodeId> whole;
        std::uint64_t saidAlone = 0; ///< On its way here
        std::uint64_t aloneSince = 0;
        election::SharedCommitRule sentRule; ///< On its way here.
        election::CommitRule rule;
        election::CommitRule reportedRule;
        bool isProtected = false; ///< The master reports that commits are.
        std::deque<std::pair<TrueTime, std::size_t>> recentSizes; ///< Of the log, in this tenure.
    };

    void tick();
    [[nodiscard]] bool isDown(std::size_t machine) const;
    [[nodiscard]] bool isCounted(std::size_t master, std::size_t other) const;
    [[nodiscard]] bool isReached(std::size_t master, std::size_t other) const;
    [[nodiscard]] bool isConnected(std::size_t master, std::size_t other) const;
    void considerCopies(std::size_t master);
    void tell(std::size_t master);
    void copyTo(std::size_t machine, const Replica &master);
    void replay(Replica &copy);
    void confirm(std::size_t master);
    void confirmAgedWrites(std::size_t master);
    [[nodiscard]] static election::DataPosition positionOf(const Replica &copy);
    [[nodiscard]] static std::vector<election::Tenure> historyOf(const Log &log);
    [[nodiscard]] static bool isPrefix(const Log &part, const Log &whole);

    SimCluster &m_cluster;
    std::vector<Replica> m_replicas;
    std::vector<Confirmation> m_confirmations;
    Log m_confirmed;
    std::uint64_t m_count = 0;
    bool m_isProtectionExpected;
    std::optional<std::size_t> m_lossMax;
    bool m_isIdle = false;
    bool m_keepsPrimaryRunning = false;
    std::vector<std::size_t> m_restarts;
};

} // namespace clustd::sim
