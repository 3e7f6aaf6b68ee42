// Do services that avoid each other part, and stay where they are then?

#include "config/anti_affinity.h"

#include <QTest>

#include <algorithm>

using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

class TestAntiAffinity : public QObject
{
    Q_OBJECT

private:
    using Files = QMap<QString, AntiAffinitySettings>;
    using Places = QMap<QString, int>; ///< Of the masters, by the number of their machine

    static bool isBeside(const QStringList &names, const Places &places, int machine)
    {
        return std::any_of(names.begin(), names.end(),
            [&](const QString &name) { return places.value(name, -1) == machine; });
    }

    /// One turn: all see the same, and go at the same moment to the first machine that is better.
    static Places afterATurn(const Files &files, const Places &before, int machines)
    {
        Places after = before;
        for (auto it = before.begin(); it != before.end(); ++it) {
            const AntiAffinity own(it.key(), files);
            if (!files[it.key()].isFailbackEnabled
                || !isBeside(own.instancesToYieldTo(), before, it.value()))
                continue;
            for (int machine = machines - 1; machine >= 0; --machine) {
                if (machine != it.value() && !isBeside(own.avoidedInstances(), before, machine))
                    after[it.key()] = machine;
            }
        }
        return after;
    }

private Q_SLOTS:
    void partAndStay_data()
    {
        QTest::addColumn<QStringList>("files"); // "who: whom"; with a '!': without failback
        QTest::addColumn<int>("machines");
        QTest::addColumn<int>("places"); // How many machines serve in the end
        QTest::newRow("one avoids") << QStringList{u"db:"_s, u"web:db"_s} << 3 << 2;
        QTest::newRow("both do") << QStringList{u"db:web"_s, u"web:db"_s} << 3 << 2;
        QTest::newRow("both do, and the first cannot stay away")
            << QStringList{u"db:web"_s, u"!web:db"_s} << 3 << 2;
        QTest::newRow("each the two others")
            << QStringList{u"a:b c"_s, u"b:a c"_s, u"c:a b"_s} << 3 << 3;
        QTest::newRow("in a circle") << QStringList{u"a:b"_s, u"b:c"_s, u"c:a"_s} << 3 << 3;
        QTest::newRow("more than machines")
            << QStringList{u"a:b c"_s, u"b:a c"_s, u"c:a b"_s} << 2 << 2;
    }
    void partAndStay()
    {
        QFETCH(QStringList, files);
        QFETCH(int, machines);
        QFETCH(int, places);
        Files all;
        Places now;
        for (const QString &file : files) {
            const bool hasFailback = !file.startsWith(u'!');
            const QStringList words = file.sliced(hasFailback ? 0 : 1).split(u':');
            all[words[0]] = {words[1].split(u' ', Qt::SkipEmptyParts), hasFailback};
            now[words[0]] = 0;
        }
        for (int turn = 0; turn < 10; ++turn)
            now = afterATurn(all, now, machines);
        const QList<int> taken = now.values();
        QCOMPARE(QSet<int>(taken.begin(), taken.end()).size(), places);
        QCOMPARE(afterATurn(all, now, machines), now);
    }
};

QTEST_APPLESS_MAIN(TestAntiAffinity)
#include "tst_anti_affinity.moc"
