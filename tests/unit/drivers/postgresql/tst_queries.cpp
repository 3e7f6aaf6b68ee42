// Does each query read its columns into the right fields, and refuse a result of another form?

#include "drivers/postgresql/sql/monitoring_queries.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"
#include "drivers/postgresql/sql/replication_queries.h"

#include <QTest>
#include <QVariant>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kMalformed = "malformed";

template <typename... Fields> QString joined(const Fields &...fields)
{
    return QStringList{QVariant(fields).toString()...}.join(u';');
}

QString shown(bool value)
{
    return joined(value);
}
QString shown(quint64 value)
{
    return joined(value);
}
QString shown(const QString &value)
{
    return value;
}
QString shown(const QByteArray &value)
{
    return QString::fromUtf8(value);
}
QString shown(const QStringList &value)
{
    return value.join(u'+');
}

QString shown(const queries::ReplicationProgress &row)
{
    return joined(row.isReplica, row.isStreaming, row.receivedPosition, row.replayedPosition,
        row.primaryWalEnd, row.isReplayPaused, row.isReplayBlocked, row.hasApplyDelay);
}

QString shown(const queries::LocalWalState &row)
{
    return joined(row.isReplica, row.receivedPosition, row.replayedPosition,
        row.writeHistory.toText(), row.isReplayPaused);
}

QString shown(const queries::MasterServerState &row)
{
    return joined(
        row.writeHistory.toText(), row.isPromoted, row.systemIdentifier, row.flushedPosition);
}

QString shown(const queries::TenureStartPosition &row)
{
    return joined(row.walPosition, row.writeHistory.toText());
}
QString shown(const queries::DatabaseInspection &row)
{
    return joined(row.hasUserData, row.writeHistory.toText());
}
QString shown(const queries::ReplicaSlotUse &row)
{
    QString text = row.synchronizedStandbySlots;
    for (const queries::ReplicaSlotUse::Stream &stream : row.streams)
        text += u'+' + joined(stream.slotName, stream.applicationName);
    return text;
}

QString shown(const queries::StreamingStatus &row)
{
    QString text = joined(row.primaryFlushedPosition, row.synchronousStandbyNames);
    for (const queries::StreamingStatus::Replica &standby : row.streamingReplicas)
        text += u'+' + joined(standby.applicationName, standby.flushedPosition);
    return text;
}

QString shown(const BaseBackupDirectories::PrimaryLayout &row)
{
    QString text = row.tablespaceSubdirectoryName;
    for (const BaseBackupDirectories::Tablespace &tablespace : row.tablespaces)
        text += u'+' + joined(tablespace.path, tablespace.sizeBytes);
    return text;
}

QString shown(const queries::BackupProgress &row)
{
    return joined(row.isRunning, row.streamedBytes, row.totalBytes);
}

QString shown(const queries::PendingRestartInfo &row)
{
    return joined(row.runningVersion, row.changedSettingNames, row.wouldLowerHotStandbyLimit,
        row.oldestReplicaConnectionAge ? QString::number(row.oldestReplicaConnectionAge->count())
                                       : u"none"_s);
}

QString shown(const queries::PrimaryHealth &row)
{
    return joined(row.archivingProblem, row.checksumFailures, row.foreignStandbys,
        shown(row.scopesWithWeakSyncCommit), row.configFileWeakeningSyncCommit);
}

QString shown(const queries::FailoverRelevantSettings &row)
{
    return joined(
        shown(row.valuesByName.keys()), shown(row.valuesByName.values()), shown(row.hbaRules));
}

QString shown(const QList<queries::ReplicationSlot> &rows)
{
    QStringList texts;
    for (const queries::ReplicationSlot &slot : rows)
        texts += joined(slot.name, slot.isPhysical, slot.restartLsn, slot.hasLostWal);
    return shown(texts);
}

struct Example
{
    const char *output; ///< As psql prints it: every row ends with a line break.
    const char *expected;
};

/// Adds a row for each example, and one for output that no query may accept.
template <typename Value>
void addRows(const char *name, const Query<Value> &query, QList<Example> examples)
{
    examples += Example{"WARNING:  a collation version mismatch\n", kMalformed};
    int number = 0;
    for (const Example &example : std::as_const(examples)) {
        QStringList rows = QString::fromUtf8(example.output).split(u'\n');
        rows.removeLast();
        const std::optional<Value> value = query.parse(rows);
        QTest::addRow("%s %d", name, ++number)
            << (value ? shown(*value) : QString::fromUtf8(kMalformed))
            << QString::fromUtf8(example.expected);
    }
}

} // namespace

class TestQueries : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void parses_data()
    {
        QTest::addColumn<QString>("parsed");
        QTest::addColumn<QString>("expected");
        addRows("boolean", queries::isInRecovery(),
            {{"t\n", "true"}, {"f\n", "false"}, {"", kMalformed}, {"\n", kMalformed},
                {"t|t\n", kMalformed}, {"t\nt\n", kMalformed}});
        addRows("after statements", queries::unblockReplayUnlessStreamingFrom(u"a"_s),
            {{"t\n\nf\n", "false"}, {"t\n", "true"}, {"", kMalformed}, {"t\n\n", kMalformed}});
        addRows("progress", queries::replicationProgress(),
            {{"t|f|3|2|4|t|f|f\n", "true;false;3;2;4;true;false;false"},
                {"f|t|3|0|0|f|t|f\n", "false;true;3;0;0;false;true;false"}, {"", kMalformed},
                {"t|f|3|2|4|t|f\n", kMalformed}, {"t|f|3|2|4|t|f|f|f\n", kMalformed},
                {"t|f|x|2|4|t|f|f\n", kMalformed}, {"|f|3|2|4|t|f|f\n", kMalformed}});
        addRows("position", queries::localWalState(),
            {{"t|9|8|5@1,7@6|f\n", "true;9;8;5@1,7@6;false"},
                {"f|0|18446744073709551615||f\n", "false;0;18446744073709551615;;false"},
                {"t||8||f\n", kMalformed}, {"t|-1|8||f\n", kMalformed}});
        addRows("master", queries::masterServerState(),
            {{"5@1|t|7400000000000000001|9|18\n", "5@1;true;7400000000000000001;9"},
                {"|f|-5|0|15\n", ";false;-5;0"}, {"5@1|t||9|15\n", kMalformed},
                {"5@1|t|7\n", kMalformed}});
        addRows("tenure", queries::tenureStartPosition(),
            {{"9|2|5@1\n", "9;5@1"}, {"9|2|\n", "9;"}, {"9|5@1\n", kMalformed},
                {"|2|5@1\n", kMalformed}});
        addRows("standbys", queries::streamingStatus(),
            {{"9|\n", "9;"}, {"9|ANY 1 (\"a\")\n8|a\n7|x|y,a=9\n", "9;ANY 1 (\"a\")+a;8+x|y,a=9;7"},
                {"", kMalformed}, {"|\n", kMalformed}, {"9|\n|a\n", kMalformed}});
        addRows("survey", queries::inspectStoppedDatabase(),
            {{"backend>\n\t 1: ?column? = \"clustd:true:5@1:\"\t(typeid = 25)\n", "true;5@1"},
                {"\"clustd:false::\"\n", "false;"}, {"\"clustd:tr\n", kMalformed}});
        addRows("tablespaces", queries::tablespaceLayout(),
            {{"PG_15_1\n10|\n|/a|b\n", "PG_15_1+;10+/a|b;0"}, {"PG_15_1\n", kMalformed},
                {"\n10|\n", kMalformed}, {"PG_15_1\n/a\n", kMalformed}});
        addRows("backup", queries::backupProgress(u"a"_s),
            {{"", "false;0;0"}, {"1|2\n", "true;1;2"}, {"0|\n", "true;0;0"}, {"1\n", kMalformed}});
        addRows("checkpoint", queries::checkpointAndReadPosition(),
            {{"42\n", "42"}, {"", kMalformed}, {"\n", kMalformed}});
        addRows("digest", queries::clustdDatabaseUserDigest(),
            {{"d41d8cd98f00b204e9800998ecf8427e\n", "d41d8cd98f00b204e9800998ecf8427e"},
                {"", kMalformed}});
        addRows("pending", queries::pendingRestartInfo(),
            {{"15.18\n|\n\n", "15.18;;false;none"}, {"15.18\na, b|t\n7\n", "15.18;a, b;true;7"},
                {"15.18\n|\n", kMalformed}, {"15.18\na\n\n", kMalformed},
                {"15.18\n|\nx\n", kMalformed}});
        addRows("health", queries::primaryHealth(),
            {{"\n0\n\n", ";0;;;"}, {"/bin/a | b\n2\n/a (role b)\n", "/bin/a | b;2;/a (role b);;"},
                {"\n0\n\nall roles\ndatabase a\n/etc/p\n", ";0;;all roles+database a;/etc/p"},
                {"", kMalformed}, {"\n\n", kMalformed}});
        addRows("collations", queries::databasesWithCollationMismatch(),
            {{"", ""}, {"shop (1.0, here 2.36)\n", "shop (1.0, here 2.36)"}});
        addRows("auto.conf", queries::autoConfText(),
            {{"613d31\n", "a=1"}, {"\n", ""}, {"", kMalformed}, {"613\n", kMalformed}});
        addRows("settings", queries::failoverRelevantSettings(),
            {{"set|port|5432\nset|ssl|?\nset|x|a|b\nrule|local all all peer\n",
                 "port+x;5432+a|b;local all all peer"},
                {"", kMalformed}, {"set|port\n", kMalformed}, {"rule\n", kMalformed}});
        addRows("slots", queries::thirdPartySlots(),
            {{"", ""},
                {"a|physical|0/3A|reserved\nb|logical||lost\nc|physical||\n",
                    "a;true;0/3A;false+b;false;;true+c;true;;false"},
                {"a|physical\n", kMalformed}, {"a|other||\n", kMalformed}});
        addRows("failover slots", queries::createSlotAndListFailoverSlots(u"clustd_a"_s),
            {{"", ""}, {"(clustd_a,0/3A)\nhas b\nhas c\n", "b+c"}, {"has b\n", "b"}});
        addRows("standby slots", queries::replicaSlotUse(),
            {{"=\n", ""}, {"=barman\nclustd_a|a|b\n", "barman+clustd_a;a|b"}, {"", kMalformed},
                {"=\nclustd_a; x|a\n", kMalformed}});
    }

    void parses()
    {
        QFETCH(QString, parsed);
        QFETCH(QString, expected);
        QCOMPARE(parsed, expected);
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestQueries)
#include "tst_queries.moc"
