#include "node/components.h"

#include "node/state/cluster_plan.h"
#include "storage/state_file.h"
#include "util/log_categories.h"

#include <QRandomGenerator>

#include <utility>

namespace clustd::node {

namespace {

std::unique_ptr<election::Election> createElection(
    config::ElectionMode mode, election::Options options, Instant start)
{
    switch (mode) {
    case config::ElectionMode::Quorum:
        break;
    case config::ElectionMode::Etcd:
        return election::makeRegisterElection(std::move(options), start);
    case config::ElectionMode::Naive:
        return election::makeNaiveElection(std::move(options), start);
    }
    return election::makeElectionEngine(std::move(options), start);
}

mastership::MastershipPolicy::Options mastershipPolicyOptions(
    const OwnMachine &self, const MasterSuitability &suitability)
{
    return {suitability.now(), self.config.cluster.election != config::ElectionMode::Naive,
        !self.config.watchdog.isEmpty()};
}

std::unique_ptr<election::Election> createElection(
    Components &parts, const Setup &setup, std::optional<election::DurableState> stored)
{
    const OwnMachine &self = parts.self;
    election::Options options;
    options.self = {self.nodeId(), self.incarnation};
    options.timing = self.config.timing;
    const QByteArray commitment
        = parts.store->loadFile(QLatin1StringView(storage::kCommitmentName));
    if (!stored && !commitment.isEmpty())
        options.leftover = storage::parseCommitment(commitment);
    options.stored = std::move(stored);
    options.cleanStop = parts.persistentSettings.current().cleanStop;
    options.resumed = setup.resumed;
    options.wanted = wantedMachines(self, parts.mesh.roster());
    options.registerName = "etcd";
    options.registerKey
        = (self.config.cluster.etcd.prefix + u'/' + self.config.cluster.name).toStdString();
    QStringList endpoints;
    for (const QUrl &endpoint : self.config.cluster.etcd.endpoints)
        endpoints << endpoint.authority();
    endpoints.sort();
    options.registerEndpoints = endpoints.join(u',').toStdString();
    options.machine
        = mastership::MastershipPolicy(mastershipPolicyOptions(self, parts.suitability)).self();
    options.random = Random(QRandomGenerator::system()->generate64());
    options.isPaused = parts.persistentSettings.isPaused();
    options.trace = lcElection().isDebugEnabled();
    return createElection(self.config.cluster.election, std::move(options), self.startedAt);
}

} // namespace

Components::Components(Setup &setup, std::optional<election::DurableState> stored,
    const Clock &clock, ConfigReloader::ApplyConfigFunction applyConfig)
    : self{setup.config, setup.incarnation, clock, setup.version, clock.now(), setup.advise,
        setup.hasServiceManager, {}}
    , store(std::move(setup.store))
    , events(std::move(setup.journal), alarms)
    , persistentSettings(*store, alarms, self.clock, self.id())
    , mesh(meshConfig(self), clock)
    , services(std::move(setup.services))
    , preflightRound(persistentSettings, *services, self.clock)
    , suitability(self, persistentSettings, *services, preflightRound)
    , identity(stored)
    , election(createElection(*this, setup, std::move(stored)), clock,
          self.config.timing.uncappedHeartbeat)
    , policy(mastershipPolicyOptions(self, suitability), election, *services, clock)
    , peers(self, mesh, election, alarms)
    , rollout(self, peers, election, alarms)
    , checks(self, peers, election, policy, alarms, persistentSettings)
    , history(self)
    , change(self.nodeId(), clock)
    , lookout(self, peers, election, policy, change)
    , probe(self, peers, election, alarms)
    , portPreflight(self, peers, election)
    , failures(self, persistentSettings, history)
    , failedStarts(self, persistentSettings)
    , notifications(self.config, events.journal(), clock, setup.makeSender)
    , fleet(self.config.cluster.election == config::ElectionMode::Etcd
              ? std::make_unique<EtcdFleet>(self, mesh, election, peers, events, alarms)
              : nullptr)
    , clusterViewSources{self, mesh, peers, election, policy, *services, persistentSettings,
          suitability, history, lookout, alarms, notifications, events.journal(), fleet, probe,
          rollout, checks, portPreflight}
    , explanations(clusterViewSources)
    , clusterView(clusterViewSources, explanations, identity)
    , sender(self, mesh,
          [this] {
              PeerDetail detail = clusterView.ownDetail();
              detail.needsElectionForNewDatabase = rollout.hasNewData();
              detail.admissions = joining.admissions();
              checks.recordAnnounced(detail);
              return detail;
          })
    , topology(self, mesh, peers, election, *services)
    , connections(self, mesh, peers, election, *services)
    , drains(self, mesh, peers, election, *services,
          [this] { return policy.policy().service().vital().isEmpty() && checks.arePassing(); })
    , disk(*store, alarms, self.id(), self.config.timing, clock)
    , nearMiss(self.config.timing)
    , pause(self, persistentSettings, peers, election, policy, events, fleet.get())
    , file(self, rollout, *services, events, alarms, setup.reread, std::move(applyConfig),
          [this](const auto &config, const auto &then) { role.guardReload(config, then); })
    , role({self, peers, explanations, persistentSettings, failures, change, events, election,
          policy, *services, drains})
    , membershipChangeApprovals(self, election, control)
    , membership({clusterViewSources, explanations, alarms, membershipChangeApprovals, role})
    , turns({clusterViewSources, clusterView, persistentSettings, peers, membershipChangeApprovals,
          membership, control})
    , joining(self, mesh, events, membershipChangeApprovals, setup)
    , requests({clusterViewSources, clusterView, explanations, events, role, pause, file, joining,
          notifications, *services, membershipChangeApprovals, membership, turns, failedStarts})
    , localClients(setup.localSocket.isOpen()
              ? std::make_unique<serving::LocalClients>(std::move(setup.localSocket), self.id())
              : nullptr)
    , control(requests, mesh, localClients.get())
    , http(clusterViewSources, clusterView, control, alarms, std::move(setup.httpPorts))
    , reporter({clusterViewSources, election, sender, control, events, notifications})
{
    self.isUpgradePending = setup.isUpgradePending;
    self.unstatedRisks = config::unstatedRisks(self.config);
    events.setTermSource(election);
    // Update the mastership policy as soon as the persistent settings change, because they include
    // the service's recent failures on this machine. If the master learned of such a failure late,
    // it could fail back to this machine too early.
    QObject::connect(&persistentSettings, &PersistentSettings::changed, &policy,
        [this] { policy.tell(suitability.now()); });
}

} // namespace clustd::node
