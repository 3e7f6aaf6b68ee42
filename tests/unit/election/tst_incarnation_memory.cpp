// Does what an incarnation remembers survive as bytes, is nothing else taken for it, and when may
// another process go on with it (G8)?

#include "election/incarnation_memory.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

IncarnationMemory followersMemory()
{
    IncarnationMemory memory;
    memory.self = node("n3", 33);
    memory.decided = Term{9};
    memory.term = Term{7};
    memory.set = {Term{6}, 2};
    memory.promise = Promise(at(100ms));
    memory.promise.make(node("n1", 11), Term{7}, at(1250ms));
    memory.released = {{node("n2", 21), kForEver}, {node("n1", 10), Term{6}}};
    return memory;
}

IncarnationMemory master()
{
    IncarnationMemory memory = followersMemory();
    memory.master
        = IncarnationMemory::Mastership{Term{5}, Term{7}, 4711, at(900ms), roundTiming().lease};
    return memory;
}

DurableState stored(const IncarnationMemory &memory)
{
    return {memory.term, memory.self, voterSet(memory.set, voters({"n1", "n2", "n3"}))};
}

QByteArray refusal(const IncarnationMemory &memory, const std::optional<DurableState> &stored)
{
    return QByteArray::fromStdString(goOnRefusal(memory, stored, roundTiming()));
}

} // namespace

class TestIncarnationMemory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void comesBackAsItWas()
    {
        for (const IncarnationMemory &memory : {IncarnationMemory{}, followersMemory(), master()})
            QVERIFY(IncarnationMemory::decode(memory.encode()) == memory);
    }

    void theLongestFits()
    {
        const std::string id(64, 'x');
        IncarnationMemory memory = master();
        memory.self = node(id.c_str());
        memory.promise.make(memory.self, Term{7}, at(1s));
        memory.released.assign(IncarnationMemory::kReleasedMax, {memory.self, kForEver});
        const std::vector<std::byte> bytes = memory.encode();
        QVERIFY(bytes.size() <= IncarnationMemory::kBytesMax);
        QVERIFY(IncarnationMemory::decode(bytes) == memory);
    }

    void whatFollowsDoesNotMatter()
    {
        std::vector<std::byte> bytes = followersMemory().encode();
        bytes.resize(IncarnationMemory::kBytesMax, std::byte{0x55});
        QVERIFY(IncarnationMemory::decode(bytes) == followersMemory());
    }

    void halfOfItIsNothing()
    {
        const std::vector<std::byte> before = followersMemory().encode();
        IncarnationMemory later = followersMemory();
        later.promise.make(node("n2", 22), Term{8}, at(0x0123456789abcdefns));
        const std::vector<std::byte> after = later.encode();
        QCOMPARE(before.size(), after.size());
        QVERIFY(!IncarnationMemory::decode({}));
        for (std::size_t written = 1; written < after.size(); ++written) {
            QVERIFY(!IncarnationMemory::decode(std::span(after).first(written)));
            std::vector<std::byte> mixed = before;
            std::copy_n(after.begin(), written, mixed.begin());
            const std::optional<IncarnationMemory> read = IncarnationMemory::decode(mixed);
            QVERIFY(!read || *read == followersMemory() || *read == later);
        }
    }

    void aDamagedByteIsNoticed()
    {
        const std::vector<std::byte> sound = master().encode();
        for (std::size_t i = 0; i < sound.size(); ++i) {
            std::vector<std::byte> damaged = sound;
            damaged[i] ^= std::byte{0x10};
            QVERIFY(!IncarnationMemory::decode(damaged));
        }
    }

    void aFollowerNeedsAFileThatIsNoOlder()
    {
        const IncarnationMemory memory = followersMemory();
        DurableState state = stored(memory);
        QCOMPARE(refusal(memory, state), QByteArray());
        QCOMPARE(refusal(memory, std::nullopt), QByteArray("there is no state file"));
        // A write that it did not live to hear of.
        state.term = Term{8};
        state.votedFor = node("n1", 11);
        QCOMPARE(refusal(memory, state), QByteArray());
        state.term = Term{6};
        QCOMPARE(refusal(memory, state),
            QByteArray("the state file is older than the last stored vote"));
        state = stored(memory);
        state.set = voterSet({Term{6}, 1}, voters({"n1", "n2", "n3"}));
        QCOMPARE(refusal(memory, state),
            QByteArray("the state file is older than the last stored vote"));
    }

    void aMasterNeedsTheFileOfItsMandate()
    {
        const IncarnationMemory memory = master();
        const DurableState state = stored(memory);
        const QByteArray isAnother("the state file does not match the master's current term");
        QCOMPARE(refusal(memory, state), QByteArray());
        DurableState other = state;
        other.term = Term{8}; // A renewal had begun.
        QCOMPARE(refusal(memory, other), isAnother);
        other = state;
        other.votedFor = node("n1", 11);
        QCOMPARE(refusal(memory, other), isAnother);
        other = state;
        other.set = voterSet({Term{7}, 3}, voters({"n1", "n3"}));
        QCOMPARE(refusal(memory, other), isAnother);
    }

    void aLeaseOfAnotherLengthIsNotGoneOnWith()
    {
        const Timing longer = Timing::derive(10s);
        const IncarnationMemory memory = master();
        QCOMPARE(QByteArray::fromStdString(goOnRefusal(memory, stored(memory), longer)),
            QByteArray("the configured lease duration changed while this machine was master"));
        QVERIFY(goOnRefusal(followersMemory(), stored(memory), longer).empty());
    }
};

QTEST_GUILESS_MAIN(TestIncarnationMemory)
#include "tst_incarnation_memory.moc"
