// Is every way in which a program can end reported?

#include "util/run_to_end.h"

#include <QRegularExpression>
#include <QTest>

#include <chrono>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

class TestRunToEnd : public QObject
{
    Q_OBJECT

    static constexpr std::chrono::seconds kTimeout{60};

    static QStringList shell(const QString &script) { return {u"sh"_s, u"-c"_s, script}; }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u"."_s)); }

    void collectsOutputAndExitCodeWithoutWaitingForInput()
    {
        const QStringList argv = shell(u"cat; echo a; echo b >&2; exit 3"_s);
        const ProgramResult result = runToEnd(argv, {.timeout = kTimeout});
        QVERIFY(result.hasFinished() && !result.hasSucceeded());
        QCOMPARE(result.exitCode, 3);
        QCOMPARE(result.output, "a\n"_ba);
        QCOMPARE(result.errorOutput, "b\n"_ba);
        QCOMPARE(
            runToEnd(argv, {.timeout = kTimeout, .mergesErrorOutput = true}).output, "a\nb\n"_ba);
    }

    void inheritsTheEnvironmentUnlessOneIsGiven()
    {
        qputenv("WORD", "inherited");
        ProgramOptions options{.timeout = kTimeout};
        QCOMPARE(runToEnd(shell(u"echo $WORD"_s), options).output, "inherited\n"_ba);
        options.environment = QProcessEnvironment::systemEnvironment();
        options.environment.insert(u"WORD"_s, u"given"_s);
        QCOMPARE(runToEnd(shell(u"echo $WORD"_s), options).output, "given\n"_ba);
    }

    void aDetachedProgramLeadsItsOwnSession()
    {
        const QStringList argv = shell(u"set -- $(cat /proc/$$/stat); test $6 = $$ -a $PWD = /"_s);
        QVERIFY(runToEnd(argv, {.timeout = kTimeout, .isDetached = true}).hasSucceeded());
        QVERIFY(!runToEnd(argv, {.timeout = kTimeout}).hasSucceeded());
    }

    void distinguishesFailures()
    {
        using End = ProgramResult::End;
        QCOMPARE(runToEnd({u"/no/such/program"_s}, {.timeout = kTimeout}).end, End::NotStarted);
        QCOMPARE(runToEnd(shell(u"kill -9 $$"_s), {.timeout = kTimeout}).end, End::Crashed);
        const ProgramResult hung
            = runToEnd(shell(u"kill -STOP $$"_s), {.timeout = std::chrono::milliseconds(50)});
        QCOMPARE(hung.end, End::TimedOut);
        QVERIFY(hung.failure.startsWith(u"took longer than 50"_s));
    }
};

} // namespace clustd

QTEST_GUILESS_MAIN(clustd::TestRunToEnd)
#include "tst_run_to_end.moc"
