// Passes a machine's state through the daemon's own code for storing and loading it (T5, T6).

#include "election/mutation.h"
#include "sim/machine.h"
#include "sim/sim_cluster.h"
#include "storage/stored_state.h"

namespace clustd::sim {

void Machine::reloadState()
{
    storage::MachineNames names{{id(), m_address}};
    for (const auto &[other, role] : m_configuration) {
        if (other != id())
            names.push_back({other, other.value()});
    }
    const QByteArray storedNames = QByteArray::fromStdString(m_namesFile);
    m_namesFile = formatNames(withEarlier(names, storage::parseNames(storedNames))).toStdString();
    if (!m_file)
        return;
    const storage::StateOwner owner{"sim", id()};
    Result<election::DurableState> loaded = storage::restoreState(
        {formatState(owner, *m_file), storage::formatCommitment(m_file->commitment), storedNames},
        owner, names);
    // The file has the promise in whole microseconds.
    if (loaded
        && m_file->commitment.promise - loaded->commitment.promise < std::chrono::microseconds(1))
        loaded->commitment.promise = m_file->commitment.promise;
    const bool isSame = loaded && loaded->term == m_file->term
        && loaded->votedFor == m_file->votedFor && *loaded->set == *m_file->set
        && loaded->commitment == m_file->commitment;
    // A mutation must show the harm that the difference does.
    if (!isSame && loaded && election::isAnyMutated())
        m_file = std::move(*loaded);
    else if (!isSame)
        m_cluster.judge().report(
            0, m_cluster.now(), id().value() + " has loaded another state than it stored");
}

} // namespace clustd::sim
