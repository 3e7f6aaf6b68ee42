// Does a machine keep its vote when people change names in the file? (T5)

#include "storage/machine_names.h"
#include "storage/stored_state.h"

#include <QTest>

using namespace clustd;
using namespace clustd::storage;

namespace {

MachineNames names(std::initializer_list<std::pair<const char *, const char *>> list)
{
    MachineNames all;
    for (const auto &[id, address] : list)
        all.push_back({NodeId{id}, address});
    return all;
}

const MachineNames kBefore = names({{"cm-1", "ws://a"}, {"cm-2", "ws://b"}, {"cm-3", "ws://c"}});

election::DurableState vote()
{
    std::vector<election::Member> members{
        {NodeId{"cm-1"}, false}, {NodeId{"cm-2"}, false}, {NodeId{"cm-3"}, true}};
    return {Term{7}, election::NodeIncarnation{NodeId{"cm-2"}, Incarnation{9}},
        std::make_shared<const election::VoterSet>(
            election::Epoch{Term{6}, 2}, members, election::Identity{5, true})};
}

/// "7 web-2: web-1 web-2 web-3(w)"
QByteArray under(const MachineNames &present, const MachineNames &before = kBefore)
{
    const auto state = underPresentNames(vote(), NodeId{"cm-1"}, before, present);
    if (!state)
        return "another machine's";
    QByteArray text = QByteArray::number(qulonglong(state->term.value())) + ' '
        + QByteArray::fromStdString(state->votedFor->machine.value()) + ':';
    for (const election::Member &member : state->set->members())
        text
            += ' ' + QByteArray::fromStdString(member.id.value()) + (member.isWitness ? "(w)" : "");
    return text;
}

} // namespace

class TestMachineNames : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theVoteIsKeptUnderPresentNames_data()
    {
        QTest::addColumn<MachineNames>("present");
        QTest::addColumn<QByteArray>("kept");
        QTest::newRow("the same") << kBefore << QByteArray("7 cm-2: cm-1 cm-2 cm-3(w)");
        QTest::newRow("all new") << names({{"web-1", "ws://a"}, {"web-2", "ws://b"},
            {"web-3", "ws://c"}}) << QByteArray("7 web-2: web-1 web-2 web-3(w)");
        QTest::newRow("two new") << names({{"web-1", "ws://a"}, {"web-2", "ws://b"},
            {"cm-3", "ws://c"}}) << QByteArray("7 web-2: cm-3(w) web-1 web-2");
        QTest::newRow("exchanged")
            << names({{"cm-2", "ws://a"}, {"cm-1", "ws://b"}, {"cm-3", "ws://c"}})
            << QByteArray("7 cm-1: cm-1 cm-2 cm-3(w)");
        QTest::newRow("one is not in the file any more")
            << names({{"web-1", "ws://a"}, {"web-2", "ws://b"}})
            << QByteArray("7 web-2: cm-3(w) web-1 web-2");
        QTest::newRow("this machine takes the id of another voter")
            << names({{"cm-2", "ws://a"}, {"cm-3", "ws://c"}}) << QByteArray("another machine's");
        QTest::newRow("copied to another machine")
            << names({{"cm-9", "ws://z"}, {"cm-2", "ws://b"}, {"cm-3", "ws://c"}})
            << QByteArray("another machine's");
        QTest::newRow("the host serves another cluster now")
            << names({{"db-1", "ws://a"}, {"db-2", "ws://y"}, {"db-3", "ws://z"}})
            << QByteArray("another machine's");
    }
    void theVoteIsKeptUnderPresentNames()
    {
        QFETCH(MachineNames, present);
        QFETCH(QByteArray, kept);
        QCOMPARE(under(present), kept);
    }

    void theReplicationModeSurvivesARestart()
    {
        election::DurableState state = vote();
        const election::SetPolicy policy{election::Replication::Synchronous, {Term{4}, 900}, true};
        state.set = std::make_shared<const election::VoterSet>(
            state.set->epoch(), state.set->members(), state.set->identity(), policy);
        QVERIFY(*underPresentNames(state, NodeId{"cm-1"}, kBefore, kBefore)->set == *state.set);
    }

    void anAddressCarriesNoVoteToAKnownMachine()
    {
        MachineNames stored = kBefore;
        stored.push_back({NodeId{"standby"}, "ws://d"});
        const MachineNames present
            = names({{"cm-1", "ws://a"}, {"standby", "ws://b"}, {"cm-3", "ws://c"}});
        for (int start = 0; start < 2; ++start) {
            QCOMPARE(under(present, stored), QByteArray("7 cm-2: cm-1 cm-2 cm-3(w)"));
            stored = withEarlier(present, stored);
        }
    }

    void aStandbyInheritsTheOnlyVoteNeitherByAddressNorByName()
    {
        const StateOwner standby{"web", NodeId{"cm-2"}};
        const QByteArray file = formatState(standby, election::firstState(NodeId{"cm-1"}));
        // An earlier release has recorded both machines at the voter's address.
        const auto moved = restoreState(
            {file, {}, "cm-2 ws://a\ncm-1 ws://a\n"}, standby, names({{"cm-2", "ws://a"}}));
        QCOMPARE(formatState(standby, *moved), file);

        const StateOwner renamed{"web", NodeId{"cm-1"}};
        QVERIFY(!restoreState(
            {file, {}, "cm-2 ws://b\ncm-1 ws://a\n"}, renamed, names({{"cm-1", "ws://b"}})));
        QVERIFY(commitmentAfterForeignVote({file, {}, {}}, renamed)->hasLeft);
        QVERIFY(!commitmentAfterForeignVote({file, {}, {}}, {"another", NodeId{"cm-1"}}));
    }

    void nothingIsKnownOfAnEarlierRelease()
    {
        QCOMPARE(under(kBefore, {}), QByteArray("another machine's"));
    }

    void earlierNamesAreRemembered()
    {
        const MachineNames present = names({{"web-1", "ws://a"}, {"cm-2", "ws://b"}});
        const MachineNames all = withEarlier(present, kBefore);
        QCOMPARE(parseNames(formatNames(all)), all);
        QCOMPARE(
            formatNames(all), QByteArray("web-1 ws://a\ncm-2 ws://b\ncm-1 ws://a\ncm-3 ws://c\n"));
        QCOMPARE(
            parseNames("no name\n\nfrom a later release with more words\n").size(), std::size_t(1));
    }
};

QTEST_APPLESS_MAIN(TestMachineNames)
#include "tst_machine_names.moc"
