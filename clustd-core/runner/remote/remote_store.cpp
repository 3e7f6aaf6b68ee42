#include "runner/remote/remote_store.h"

#include "storage/settings.h"

#include <utility>

namespace clustd::runner {

RemoteStore::RemoteStore(
    RunnerLine &line, const Begin &begin, QString directory, storage::StateOwner owner)
    : m_line(line)
    , m_vote(begin.vote)
    , m_commitment(begin.commitment)
    , m_settings(begin.settings)
    , m_directory(std::move(directory))
    , m_owner(std::move(owner))
{
    connect(&line, &RunnerLine::heard, this, [this](const FromRunner &news) {
        if (const auto *mine = std::get_if<FromStorage>(&news))
            std::visit([this](const auto &one) { take(one); }, *mine);
    });
}

Result<std::optional<election::DurableState>> RemoteStore::load()
{
    if (m_vote.isEmpty())
        return std::optional<election::DurableState>();
    Result<election::DurableState> state = storage::parseState(m_owner, m_vote);
    if (!state)
        return fail(state.error());
    state->commitment = storage::parseCommitment(m_commitment);
    return std::optional(std::move(*state));
}

QByteArray RemoteStore::loadFile(const QString &name) const
{
    if (name == QLatin1StringView(storage::kCommitmentName))
        return m_commitment;
    return name == QLatin1StringView(storage::kSettingsName) ? m_settings : QByteArray();
}

void RemoteStore::write(const election::DurableWrite &write)
{
    m_line.say(StoreVote{write.write, storage::formatState(m_owner, write.state),
        storage::formatCommitment(write.state.commitment)});
}

} // namespace clustd::runner
