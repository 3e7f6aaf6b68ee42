#pragma once

#include "node/view_sources.h"
#include "serving/control_backend.h"

#include <vector>

namespace clustd::node {

/// Produces explanations for users: why a machine is master, what led to an event, and which
/// machine would be master if others failed.
/// Thread: the cluster thread.
class Explanations
{
public:
    using WhatIf = serving::ControlBackend::WhatIf;

    explicit Explanations(const ViewSources &facts)
        : m_facts(facts)
    {
    }

    /// Records a decision of the election for explain(). Only the most recent few are kept.
    void noteDecision(const election::Notice &notice);

    /// Returns one line that explains why the current master was elected, or why there is none.
    [[nodiscard]] QString why(
        const election::View &view, const control::ClusterStatus &status) const;
    /// See ControlBackend for explain() and whatIf().
    [[nodiscard]] QStringList explain(
        std::optional<quint64> seq, const control::ClusterStatus &status) const;
    [[nodiscard]] WhatIf whatIf(const QStringList &down) const;
    /// Returns the message for a refused switchover: the election's reason @p why, and what is
    /// known about the machines.
    [[nodiscard]] QString noHandOver(
        const std::string &why, const std::optional<NodeId> &to = {}) const;

private:
    struct Follower : WhatIf
    {
        /// True if there would be no master because no remaining machine can run the service.
        bool isForWantOfMeans = false;
    };
    /// Returns which machine would be master without the machines in @p down. A pause is ignored,
    /// as it is when an operator requests the change.
    [[nodiscard]] Follower followerWithout(const QStringList &down) const;
    /// Returns why @p machine cannot be master, such as "cm-2 cannot run the service: there is no
    /// interface eth0 ...".
    [[nodiscard]] QString unable(const NodeId &machine, const HeardPeer &heard) const;
    [[nodiscard]] QString causeOfChange(const QString &master) const;

    /// The cached result of causeOfChange().
    struct Cause
    {
        quint64 upTo = 0; ///< Sequence number of the newest event when the result was computed.
        QString master;
        QString text;
    };

    const ViewSources &m_facts;
    std::vector<election::Notice> m_decisions;
    mutable Cause m_cause;
};

} // namespace clustd::node
