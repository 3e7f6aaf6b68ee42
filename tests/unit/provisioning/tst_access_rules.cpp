// Does a machine that joins get the rules of pg_hba.conf that it lacks, in an order that keeps
// their meaning?

#include "drivers/postgresql/files/access_rules.h"
#include "provisioning/join_notes.h"
#include "runner/admissions.h"

#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestAccessRules : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void readsOnlyRulesThatWorkElsewhere()
    {
        QCOMPARE(
            drivers::selfContainedHbaRules(u"# TYPE\n\nlocal\tall   all peer # own\n"
                                           u"host \"a  #b\" all \\\n 10.0.0.0/24 md5\n"
                                           u"include more.conf\nhost all @admins all trust\n"_s),
            (QStringList{u"local all all peer"_s, u"host \"a  #b\" all 10.0.0.0/24 md5"_s}));
    }

    void insertsARuleAfterItsPredecessor_data()
    {
        QTest::addColumn<QString>("own");
        QTest::addColumn<QString>("theirs");
        QTest::addColumn<QString>("merged");
        QTest::newRow("at the end") << u"a\nb\n"_s << u"a\nb\nc\n"_s << u"a\nb\nc\n"_s;
        QTest::newRow("a reject stays before the rule that would admit")
            << u"a\nadmit\n"_s << u"a\nreject\nadmit\n"_s << u"a\nreject\nadmit\n"_s;
        QTest::newRow("before a rule that only this host has")
            << u"own\n"_s << u"a\nb\n"_s << u"a\nb\nown\n"_s;
        QTest::newRow("no line feed at the end") << u"a"_s << u"a\nb\n"_s << u"a\nb\n"_s;
        QTest::newRow("an empty file") << QString() << u"a\n"_s << u"a\n"_s;
    }

    void insertsARuleAfterItsPredecessor()
    {
        QFETCH(QString, own);
        QFETCH(QString, theirs);
        QFETCH(QString, merged);
        const drivers::MergedHbaRules once
            = drivers::mergeHbaRules(own, drivers::selfContainedHbaRules(theirs));
        QCOMPARE(drivers::selfContainedHbaRules(once.fileContent),
            drivers::selfContainedHbaRules(merged));
        QVERIFY(once.fileContent.endsWith(u'\n'));
        const drivers::MergedHbaRules twice
            = drivers::mergeHbaRules(once.fileContent, drivers::selfContainedHbaRules(theirs));
        QCOMPARE(twice.fileContent, once.fileContent);
        QCOMPARE(twice.addedRules, QStringList());
    }

    void notesTravelBesideAdmissions()
    {
        const runner::JoinKey key = runner::JoinKey::generate();
        const QStringList admissions{key.sign({u"b"_s, QUrl(u"ws://b:1"_s), {}}, 1).signedText};
        const JoinNotes sent{{u"host all all all md5"_s}, true};
        const QStringList lines = admissions + sent.toJoinReplyLines();
        QCOMPARE(runner::Admissions(key, lines).signedAdmissionTexts(), admissions);
        QCOMPARE(JoinNotes::fromJoinReplyLines(lines).accessRules, sent.accessRules);
        QVERIFY(JoinNotes::fromJoinReplyLines(lines).isDatabaseEmpty);
        QVERIFY(!JoinNotes::fromJoinReplyLines(admissions).isDatabaseEmpty);
    }
};

QTEST_GUILESS_MAIN(TestAccessRules)
#include "tst_access_rules.moc"
