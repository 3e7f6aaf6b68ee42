#pragma once

#include "election/survival.h"
#include "node/status/view_sources.h"
#include "serving/control_backend.h"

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

    /// Returns one line that explains why the current master was elected, or why there is none.
    [[nodiscard]] QString why(
        const election::View &view, const control::ClusterStatus &status) const;
    [[nodiscard]] QString causeOfChange(const QString &master) const;
    /// Explains why the journal event with the given sequence number happened. Without a number,
    /// explains why this machine is or is not master.
    [[nodiscard]] QStringList explain(
        std::optional<quint64> seq, const control::ClusterStatus &status) const;
    /// Predicts which machine would be master if the given machines were down.
    [[nodiscard]] WhatIf whatIf(
        const QStringList &down, const control::ClusterStatus &status) const;
    /// Returns the error message for a refused switchover: the reason in @p answer, followed by
    /// details such as the target's alarms. If the target cannot start the service, returns only
    /// why it cannot.
    /// @param to the target machine, if the request named one
    [[nodiscard]] QString noHandOver(
        const election::Answer &answer, const std::optional<NodeId> &to = {}) const;

private:
    /// Predicts the election after the loss of the master. `master` is absent if nobody would win.
    [[nodiscard]] WhatIf predictFailover(
        const election::Survival &survival, const QStringList &down, bool keepsData) const;
    /// Explains why no machine would be elected although a majority of the voters remains.
    [[nodiscard]] QString whyNoSuccessor(const QStringList &down, const QStringList &candidates,
        const control::ClusterStatus &status) const;
    /// Lists what each remaining machine lacks, if even the first in election order cannot start
    /// the service. Otherwise returns an empty string.
    [[nodiscard]] QString missingPrerequisites(const QStringList &down) const;
    /// Returns why @p machine cannot be master, such as "cm-2 cannot run the service: there is no
    /// interface eth0 ...".
    [[nodiscard]] QString unable(const NodeId &machine, const HeardPeer &peerState) const;

    /// The cached result of causeOfChange().
    struct CachedMasterChangeCause
    {
        /// The last journal sequence number that this result covers. A newer event invalidates it.
        quint64 upTo = 0;
        QString master;
        QString text;
    };

    const ViewSources &m_facts;
    mutable CachedMasterChangeCause m_cause;
};

} // namespace clustd::node
