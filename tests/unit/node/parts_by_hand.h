#pragma once

#include "node/components.h"
#include "support/fake_services.h"
#include "support/hand_clock.h"
#include "support/silent_store.h"
#include "unit/config/sample_config.h"

namespace clustd::node {

/// The parts of cm-1 of three machines, without a network: the test says what the others say.
class PartsByHand
{
public:
    explicit PartsByHand(const QByteArray &settings = {}, const QByteArray &yaml = config::kSample)
        : m_setup(setup(settings, yaml))
        , parts(
              m_setup, stored(), clock, [](const config::Config &, QStringList &) { return false; })
    {
    }

    /// @p machine says that it is @p state.
    void hear(const char *machine, const char *state, const storage::Pause &pause = {})
    {
        wire::NodeStatusMessage message;
        message.status.state = state;
        message.status.paused = pause.on;
        message.status.term = Term{5};
        PeerDetail detail;
        detail.pause = pause;
        message.detail = toCbor(detail, QDateTime::currentDateTimeUtc());
        parts.peers.take({NodeId{machine}, Incarnation{1}}, message);
    }
    /// Names of this machine's events, the oldest first.
    [[nodiscard]] QStringList events() const
    {
        QStringList names;
        for (const control::EventEntry &entry : parts.events.journal().entries())
            names += entry.event;
        return names;
    }

    test::HandClock clock;

private:
    static Setup setup(const QByteArray &settings, const QByteArray &yaml)
    {
        Setup setup;
        setup.config = *config::parseConfig(yaml, QStringLiteral("/etc/c.yml")).config;
        setup.incarnation = Incarnation{1};
        setup.services = std::make_unique<test::FakeServices>();
        auto store = std::make_unique<test::SilentStore>();
        store->files[QLatin1StringView(storage::kSettingsName)] = settings;
        setup.store = std::move(store);
        setup.journal = std::make_unique<storage::Journal>(QStringLiteral("cm-1"));
        return setup;
    }
    static election::DurableState stored()
    {
        std::vector<election::Member> members{{NodeId{"cm-1"}}, {NodeId{"cm-2"}}, {NodeId{"cm-3"}}};
        return {Term{5}, std::nullopt,
            std::make_shared<const election::VoterSet>(
                election::Epoch{Term{5}, 1}, std::move(members), election::Identity{4711, true})};
    }

    Setup m_setup;

public:
    Components parts;
};

} // namespace clustd::node
