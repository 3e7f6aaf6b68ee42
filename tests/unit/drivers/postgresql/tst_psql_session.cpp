// Do rows, warnings and errors of psql each reach the right statement?

#include "drivers/postgresql/sql/psql_session.h"

#include <QFile>
#include <QList>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestPsqlSession : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void idleSessionDisconnectsCleanly()
    {
        const QTemporaryDir directory;
        const QString exited = directory.filePath(u"exited"_s);
        ChildSpec spec;
        spec.argv = {u"/bin/sh"_s, u"-c"_s, uR"(sed -un 's/^.echo //p'; touch "$0")"_s, exited};
        PsqlSession session;
        session.setPsqlCommand(spec);
        for (int connection = 0; connection < 2; ++connection) {
            session.runQuery(QString(), std::chrono::minutes(1),
                [&session](const auto &) { session.close({}); });
            QTRY_VERIFY(QFile::exists(exited));
            QVERIFY(QFile::remove(exited));
        }
    }

    void onlyARemoteServerGetsTimeToConnect()
    {
        for (const bool isRemote : {true, false}) {
            const QString host = isRemote ? u"host=192.0.2.1"_s : u"host='/run/postgresql'"_s;
            const QString connection = psqlCommand({}, host).constLast();
            QCOMPARE(connection.contains(u" connect_timeout=10 "_s), isRemote);
            // The delay stands for the handshake.
            const QString psql = u"sleep %1; sed -un 's/^.echo //p'"_s.arg(isRemote ? 0.2 : 5);
            ChildSpec spec;
            spec.argv = {u"/bin/sh"_s, u"-c"_s, psql, connection};
            PsqlSession session;
            session.setPsqlCommand(spec);
            QList<bool> answered;
            for (int query = 0; query < 2; ++query) {
                session.runQuery(QString(), std::chrono::milliseconds(1),
                    [&answered](const auto &rows) { answered += rows.has_value(); });
            }
            QTRY_COMPARE(answered, (QList<bool>{isRemote, isRemote}));
        }
    }

    void warningsAreNoRows()
    {
        // As psql behaves with a database whose collation version differs.
        const QString psql = uR"(
            echo 'WARNING:  database "postgres" has a collation version mismatch' >&2
            while read -r word rest; do
                case $word in
                '\warn') echo "$rest" >&2 ;;
                '\echo' | row) echo "$rest" ;;
                bad) echo 'psql:<stdin>:3: ERROR:  syntax error' >&2 ;;
                esac
            done)"_s;
        ChildSpec spec;
        spec.argv = {u"/bin/sh"_s, u"-c"_s, psql};
        PsqlSession session;
        session.setPsqlCommand(spec);
        QStringList answers;
        for (const QString &statement : {u"row f"_s, u"bad"_s, u"row t"_s}) {
            session.runQuery(statement, std::chrono::minutes(1), [&answers](const auto &rows) {
                answers += rows ? rows->join(u',') : rows.error().what;
            });
        }
        QTRY_COMPARE(answers, (QStringList{u"f"_s, u"ERROR:  syntax error"_s, u"t"_s}));

        // A typed query passes on errors, and does not take a malformed row for 'false'.
        answers.clear();
        for (const QString &statement : {u"row f"_s, u"bad"_s, u"row maybe"_s}) {
            session.runQuery(booleanQuery(statement), std::chrono::minutes(1),
                [&answers](const Result<bool> &value) {
                    if (value)
                        answers += *value ? u"true"_s : u"false"_s;
                    else
                        answers += value.error().code == ErrorCode::Malformed ? u"malformed"_s
                                                                              : u"error"_s;
                });
        }
        QTRY_COMPARE(answers, (QStringList{u"false"_s, u"error"_s, u"malformed"_s}));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPsqlSession)
#include "tst_psql_session.moc"
