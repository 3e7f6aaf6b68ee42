#include "storage/machine_names.h"

#include "crypto/key_schedule.h"
#include "election/quorum.h"

#include <QList>

#include <algorithm>
#include <utility>

namespace clustd::storage {
namespace {

constexpr std::size_t kStoredMachineNamesMax = 256;

template <typename T>
const MachineName *findMachineByField(
    const MachineNames &names, T MachineName::*field, const T &value)
{
    const auto found = std::find_if(
        names.begin(), names.end(), [&](const MachineName &one) { return one.*field == value; });
    return found == names.end() ? nullptr : &*found;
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
    for (const MachineName &name : before) {
        if (present.size() < kStoredMachineNamesMax
            && !findMachineByField(present, &MachineName::id, name.id))
            present.push_back(name);
    }
    return present;
}

std::optional<election::DurableState> underPresentNames(
    election::DurableState state, const MachineNames &before, const MachineNames &present)
{
    if (before.empty() || present.empty() || present.front().configuredAddress.empty()
        || before.front().configuredAddress != present.front().configuredAddress)
        return std::nullopt;
    const auto nameOf = [&](const NodeId &id) {
        const MachineName *then = findMachineByField(before, &MachineName::id, id);
        const MachineName *now = then
            ? findMachineByField(present, &MachineName::configuredAddress, then->configuredAddress)
            : nullptr;
        return now ? now->id : id;
    };
    std::vector<election::Member> members;
    for (const election::Member &member : state.set->members()) {
        const NodeId id = nameOf(member.id);
        if (std::any_of(members.begin(), members.end(),
                [&](const election::Member &known) { return known.id == id; }))
            return std::nullopt;
        members.push_back({id, member.isWitness});
    }
    auto set = std::make_shared<const election::VoterSet>(
        state.set->epoch(), std::move(members), state.set->identity(), state.set->policy());
    const bool isMajorityConfigured = election::isMajority(*set, [&](const NodeId &id) {
        return findMachineByField(present, &MachineName::id, id) != nullptr;
    });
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
