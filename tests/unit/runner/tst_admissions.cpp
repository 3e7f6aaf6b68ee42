// Does an admission count only as it was signed, and only while it is the newest?

#include "runner/admissions.h"

#include <QTest>

using namespace clustd;
using namespace clustd::runner;
using namespace Qt::Literals::StringLiterals;

class TestAdmissions : public QObject
{
    Q_OBJECT

    const JoinKey m_key = JoinKey::generate();
    const config::MachineEntry m_entry{
        u"cm-2"_s, QUrl(u"ws://[2001:db8::2]:3001"_s), election::MachineRole::Witness};

private Q_SLOTS:
    void noLetterCanBeChanged()
    {
        const QString line = m_key.sign(m_entry, 1).signedText;
        QCOMPARE(m_key.verify(line).value().entry, m_entry);
        QVERIFY(!JoinKey::generate().verify(line));
        for (qsizetype i = 0; i < line.size(); ++i) {
            QVERIFY(!m_key.verify(QString(line).replace(i, 1, line[i] == u'7' ? u'8' : u'7')));
            QVERIFY(!m_key.verify(line.first(i)));
        }
    }

    void anEarlierOneCountsNoMore()
    {
        const Admission gone = m_key.sign({u"CM-2"_s, m_entry.uri, std::nullopt}, 2);
        Admissions all(m_key, {gone.signedText, m_key.sign(m_entry, 1).signedText, u"nonsense"_s});
        QCOMPARE(all.signedAdmissionTexts(), QStringList{gone.signedText});
        QVERIFY(!all.all().constFirst().entry.role);
        QVERIFY(all.add(m_key.sign(m_entry, 3)));
    }
};

QTEST_GUILESS_MAIN(TestAdmissions)
#include "tst_admissions.moc"
