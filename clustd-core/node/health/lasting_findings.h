#pragma once

#include <QList>

#include <algorithm>
#include <map>

namespace clustd::node {

/// Filters the findings of repeated rounds. A finding begins and ends only after kRounds rounds in
/// a row agree, so that a restart or a lost packet changes nothing.
template <typename Finding> class LastingFindings
{
public:
    static constexpr int kRounds = 3;

    void record(const QList<Finding> &found)
    {
        for (const Finding &finding : found)
            m_states.try_emplace(finding);
        for (auto &[finding, state] : m_states) {
            state.contraryRounds
                = found.contains(finding) == state.isConfirmed ? 0 : state.contraryRounds + 1;
            if (state.contraryRounds == kRounds)
                state = {.isConfirmed = !state.isConfirmed};
        }
        std::erase_if(m_states, [](const auto &entry) {
            return !entry.second.isConfirmed && entry.second.contraryRounds == 0;
        });
    }

    [[nodiscard]] QList<Finding> confirmed() const
    {
        QList<Finding> findings;
        for (const auto &[finding, state] : m_states) {
            if (state.isConfirmed)
                findings += finding;
        }
        return findings;
    }

    /// Returns false while the last round contradicts confirmed().
    [[nodiscard]] bool isSettled() const
    {
        return std::ranges::all_of(
            m_states, [](const auto &entry) { return entry.second.contraryRounds == 0; });
    }

private:
    struct State
    {
        bool isConfirmed = false;
        int contraryRounds = 0;
    };

    std::map<Finding, State> m_states;
};

} // namespace clustd::node
