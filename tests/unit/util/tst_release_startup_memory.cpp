// Is what only the start needed given back, and does everything go on to work?

#include "util/release_startup_memory.h"

#include <QFile>
#include <QRegularExpression>
#include <QTest>

using namespace Qt::Literals::StringLiterals;

class TestReleaseStartupMemory : public QObject
{
    Q_OBJECT

private:
    static qint64 residentBytes()
    {
        QFile file(u"/proc/self/statm"_s);
        const bool isOpen = file.open(QIODevice::ReadOnly);
        return isOpen ? file.readAll().split(' ').value(1).toLongLong() * 4096 : 0;
    }

private Q_SLOTS:
    void librariesAreGivenBackAndComeAgain()
    {
        const QRegularExpression words(u"^(\\w+) \\1$"_s);
        QVERIFY(words.match(u"twice twice"_s).hasMatch());
        const qint64 before = residentBytes();
        clustd::releaseStartupPages();
        const qint64 after = residentBytes();
        QVERIFY2(after < before * 3 / 4, qPrintable(u"%1 of %2"_s.arg(after).arg(before)));
        QVERIFY(words.match(u"again again"_s).hasMatch());
        QVERIFY(!words.match(u"again never"_s).hasMatch());
    }
};

QTEST_GUILESS_MAIN(TestReleaseStartupMemory)
#include "tst_release_startup_memory.moc"
