#pragma once

#include "node/view_sources.h"
#include "serving/control_backend.h"

#include <vector>

namespace clustd::node {

/// Why it is so: who is master and since when, what led to an event, and who would be master else.
/// Thread: the cluster thread.
class Explanations
{
public:
    using WhatIf = serving::ControlBackend::WhatIf;

    explicit Explanations(const ViewSources &facts)
        : m_facts(facts)
    {
    }

    /// For explain(): the newest few are kept.
    void noteDecision(const election::Notice &notice);

    /// Why somebody, or nobody, is master, in one line.
    [[nodiscard]] QString why(
        const election::View &view, const control::ClusterStatus &status) const;
    /// See ControlBackend, as for the next one.
    [[nodiscard]] QStringList explain(
        std::optional<quint64> seq, const control::ClusterStatus &status) const;
    [[nodiscard]] WhatIf whatIf(const QStringList &down) const;
    /// @p why the role cannot move, as the election says it, and what is known of the machines.
    [[nodiscard]] QString noHandOver(
        const std::string &why, const std::optional<NodeId> &to = {}) const;

private:
    struct Follower : WhatIf
    {
        bool isForWantOfMeans = false; ///< Nobody, as those that are left cannot run the service
    };
    /// Who would be master without @p down if people want it so, also during a pause.
    [[nodiscard]] Follower followerWithout(const QStringList &down) const;
    /// "cm-2 cannot run the service: there is no interface eth0 ..."
    [[nodiscard]] QString unable(const NodeId &machine, const HeardPeer &heard) const;
    [[nodiscard]] QString causeOfChange(const QString &master) const;

    /// What causeOfChange() last found.
    struct Cause
    {
        quint64 upTo = 0; ///< Number of the newest event then
        QString master;
        QString text;
    };

    const ViewSources &m_facts;
    std::vector<election::Notice> m_decisions;
    mutable Cause m_cause;
};

} // namespace clustd::node
