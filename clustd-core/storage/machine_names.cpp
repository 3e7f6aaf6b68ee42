#include "storage/machine_names.h"

#include "crypto/key_schedule.h"
#include "election/mutation.h"
#include "election/quorum.h"
#include "util/find_by.h"

#include <QList>

#include <utility>

namespace clustd::storage {
namespace {

constexpr std::size_t kStoredMachineNamesMax = 256;

/// Returns the entry of @p present that is the machine @p earlier, judged by its address. Returns
/// null if the address is unused now, or if another known machine has moved there.
const MachineName *findPresentEntry(
    const MachineName &earlier, const MachineNames &before, const MachineNames &present)
{
    const auto at = [&](const MachineName &name) {
        return findBy(present, &MachineName::configuredAddress, name.configuredAddress);
    };
    const MachineName *now = at(earlier);
    const MachineName *known = now ? findBy(before, &MachineName::id, now->id) : nullptr;
    const bool hasMoved = known && !at(*known) && !mutated(election::Mutation::AddressCarriesVote);
    return hasMoved ? nullptr : now;
}

} // namespace

QByteArray formatNames(const MachineNames &names)
{
    QByteArray text;
    for (const MachineName &name : names)
        text += QByteArray::fromStdString(name.id.value() + ' ' + name.configuredAddress + '\n');
    return text;
}

MachineNames parseNames(const QByteArray &text)
{
    MachineNames names;
    for (const QByteArray &line : text.split('\n')) {
        const QList<QByteArray> words = line.split(' ');
        if (words.size() == 2 && crypto::isName(words[0].toStdString()))
            names.push_back({NodeId{words[0].toStdString()}, words[1].toStdString()});
    }
    return names;
}

MachineNames withEarlier(MachineNames present, const MachineNames &before)
{
    const MachineNames configured = present;
    for (const MachineName &name : before) {
        const bool isDisplaced = !findPresentEntry(name, before, configured)
            && findBy(configured, &MachineName::configuredAddress, name.configuredAddress);
        if (present.size() < kStoredMachineNamesMax && !isDisplaced
            && !findBy(present, &MachineName::id, name.id))
            present.push_back(name);
    }
    return present;
}

std::optional<election::DurableState> underPresentNames(election::DurableState state,
    const NodeId &writer, const MachineNames &before, const MachineNames &present)
{
    if (before.empty() || present.empty() || present.front().configuredAddress.empty()
        || before.front().configuredAddress != present.front().configuredAddress)
        return std::nullopt;
    const NodeId &self = present.front().id;
    const auto takesOwnName = [&](const NodeId &oldId, const NodeId &newId) {
        return newId == self && oldId != writer && !mutated(election::Mutation::AddressCarriesVote);
    };
    const MachineName *own = findBy(before, &MachineName::id, writer);
    if (writer != self && (!own || own->configuredAddress != present.front().configuredAddress))
        return std::nullopt;
    const auto nameOf = [&](const NodeId &id) {
        if (id == writer)
            return self;
        const MachineName *then = findBy(before, &MachineName::id, id);
        const MachineName *now = then ? findPresentEntry(*then, before, present) : nullptr;
        return now && !takesOwnName(id, now->id) ? now->id : id;
    };
    std::vector<election::Member> members;
    for (const election::Member &member : state.set->members()) {
        const NodeId id = nameOf(member.id);
        if (takesOwnName(member.id, id) || findBy(members, &election::Member::id, id))
            return std::nullopt;
        members.push_back({id, member.isWitness});
    }
    auto set = std::make_shared<const election::VoterSet>(state.set->epoch(), std::move(members),
        state.set->identity(),
        mutated(election::Mutation::PolicyNotLoaded) ? election::SetPolicy{} : state.set->policy());
    const bool isMajorityConfigured = election::isMajority(
        *set, [&](const NodeId &id) { return findBy(present, &MachineName::id, id) != nullptr; });
    if (!isMajorityConfigured)
        return std::nullopt;
    if (state.votedFor)
        state.votedFor->machine = nameOf(state.votedFor->machine);
    for (NodeId &id : state.commitment.others)
        id = nameOf(id);
    state.set = std::move(set);
    return state;
}

} // namespace clustd::storage
