// Do the daemon and the runner still exchange the bytes that kProtocolVersion stands for?
// CONTRIBUTING.md says what to do after a change.

#include "runner/protocol_version.h"
#include "unit/daemon/protocol_samples.h"

#include <QCryptographicHash>
#include <QFile>
#include <QTest>

namespace clustd::test::protocol {

/// The content of tests/golden/runner-protocol.txt.
struct GoldenFile
{
    QMap<QByteArray, QByteArray> checksums; ///< The checksum of the samples, by version.
    Samples samples; ///< Of the current version

    static GoldenFile parse(const QByteArray &text)
    {
        GoldenFile golden;
        for (const QByteArray &line : text.split('\n')) {
            const QByteArrayList words = line.split(' ');
            if (words.size() == 3 && words[0] == "version")
                golden.checksums[words[1]] = words[2];
            else if (words.size() == 2)
                golden.samples[words[0]] = words[1];
        }
        return golden;
    }

    [[nodiscard]] QByteArray text() const
    {
        QByteArray text = "# Written by tst_runner_protocol; see CONTRIBUTING.md. Do not edit.\n";
        for (auto one = checksums.begin(); one != checksums.end(); ++one)
            text += "version " + one.key() + ' ' + one.value() + '\n';
        for (auto one = samples.begin(); one != samples.end(); ++one)
            text += one.key() + ' ' + one.value() + '\n';
        return text;
    }

    /// Records @p fresh as the samples of @p version. Returns false if that version already stands
    /// for other bytes. Names are not part of the checksum, so that a message can be renamed.
    /// Nor are rows, so that they can grow.
    bool update(const QByteArray &version, const Samples &fresh)
    {
        QByteArrayList bytes;
        for (auto one = fresh.begin(); one != fresh.end(); ++one) {
            if (!one.key().startsWith(kRowPrefix))
                bytes += one.value();
        }
        std::sort(bytes.begin(), bytes.end());
        const QByteArray checksum
            = QCryptographicHash::hash(bytes.join('\n'), QCryptographicHash::Sha256).toHex();
        if (checksums.contains(version) && (checksums[version] != checksum || isAnyChanged(fresh)))
            return false;
        checksums[version] = checksum;
        samples = fresh;
        return true;
    }

    /// Two messages without fields that swap their numbers leave the checksum as it is.
    [[nodiscard]] bool isAnyChanged(const Samples &fresh) const
    {
        return std::any_of(fresh.keyBegin(), fresh.keyEnd(), [&](const QByteArray &name) {
            const QByteArray stored = samples.value(name, fresh[name]);
            return name.startsWith(kRowPrefix) ? !fresh[name].startsWith(stored)
                                               : fresh[name] != stored;
        });
    }
};

struct AnyMember
{
    template <typename T> operator T() const;
};

template <typename Struct, typename... Members> constexpr std::size_t memberCount()
{
    if constexpr (requires { Struct{Members()..., AnyMember()}; })
        return memberCount<Struct, Members..., AnyMember>();
    else
        return sizeof...(Members);
}

class TestRunnerProtocol : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void bytesAreThoseOfTheVersion()
    {
        QFile file(QStringLiteral(CLUSTD_SOURCE_DIR "/tests/golden/runner-protocol.txt"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QByteArray stored = file.readAll();
        file.close();
        GoldenFile golden = GoldenFile::parse(stored);
        const Samples samples = allSamples();
        for (auto one = samples.begin(); one != samples.end(); ++one) {
            if (golden.samples.value(one.key()) != one.value())
                qInfo("%s is new or has changed", one.key().constData());
        }
        QVERIFY2(golden.update(runner::kProtocolVersion, samples),
            "the protocol has changed: raise kProtocolVersion in runner/protocol_version.h");
        if (qEnvironmentVariableIsSet("CLUSTD_UPDATE_GOLDEN")) {
            QVERIFY(file.open(QIODevice::WriteOnly));
            QCOMPARE(file.write(golden.text()), golden.text().size());
            return;
        }
        QVERIFY2(golden.text() == stored,
            "the golden file is out of date: run this test with CLUSTD_UPDATE_GOLDEN=1");
    }

    /// These structures have no fields() from which a sample could be generated. If one has gained
    /// a member, give that member a value in protocol_samples.h, then correct the number here.
    void handWrittenSamplesHaveEveryMember()
    {
        using namespace election;
        QCOMPARE(memberCount<IncarnationMemory>(), 8U);
        QCOMPARE(memberCount<IncarnationMemory::Mastership>(), 5U);
        QCOMPARE(memberCount<DurableState>(), 4U);
        // The sample omits two members that an older runner may drop. Only the runner writes
        // `formerTerm`, and without `endpoints`, the cluster ID alone identifies etcd (E11).
        QCOMPARE(memberCount<Commitment>(), 10U);
        QCOMPARE(memberCount<SetPolicy>(), 3U);
        QCOMPARE(memberCount<Member>(), 2U);
        QCOMPARE(memberCount<Identity>(), 2U);
        struct VoterSetMembers
        {
            Epoch epoch;
            std::vector<Member> members;
            Identity identity;
            SetPolicy policy;
        };
        QCOMPARE(sizeof(VoterSet), sizeof(VoterSetMembers));
    }

    void commandsAreStrict()
    {
        Samples commands;
        addPackets<runner::FromDaemon>(commands, "daemon/");
        for (auto one = commands.cbegin(); one != commands.cend(); ++one) {
            const char *name = one.key().constData();
            QVERIFY2(!one.key().startsWith(kRowPrefix), name);
            const QByteArray packet = QByteArray::fromHex(one.value());
            QVERIFY2(runner::unpack<runner::FromDaemon>(packet), name);
            QVERIFY2(!runner::unpack<runner::FromDaemon>(packet + '\0'), name);
            for (qsizetype size = 0; size < packet.size(); ++size)
                QVERIFY2(!runner::unpack<runner::FromDaemon>(packet.first(size)), name);
        }
    }

    void aRowMayOnlyGrowAtItsEnd()
    {
        GoldenFile golden;
        QVERIFY(golden.update("1", {{"row/A", "0102"}}));
        QVERIFY2(!golden.update("1", {{"row/A", "010302"}}), "an inserted field");
        QVERIFY2(golden.update("1", {{"row/A", "010203"}}), "an appended field");
        QVERIFY2(!golden.update("1", {{"row/A", "0102"}}), "a removed field");
    }

    void aUsedVersionCannotStandForOtherBytes()
    {
        GoldenFile golden;
        QVERIFY(golden.update("1", {{"A", "00"}, {"B", "01"}}));
        QVERIFY2(!golden.update("1", {{"A", "0007"}, {"B", "01"}}), "a new field");
        QVERIFY2(!golden.update("1", {{"A", "00"}, {"B", "01"}, {"C", "02"}}), "a new message");
        QVERIFY2(!golden.update("1", {{"A", "01"}, {"B", "00"}}), "swapped messages");
        QVERIFY2(golden.update("1", {{"Z", "00"}, {"B", "01"}}), "a renamed message");

        golden.samples["Z"] = "0007";
        QVERIFY2(!golden.update("1", golden.samples), "a file that was edited by hand");
        QVERIFY(golden.update("2", golden.samples));
        QVERIFY2(!golden.update("1", golden.samples), "an earlier version");
    }
};

} // namespace clustd::test::protocol

QTEST_GUILESS_MAIN(clustd::test::protocol::TestRunnerProtocol)
#include "tst_runner_protocol.moc"
