// Does a fence wait for exactly those clean-ups that the next master may need? (G13)

#include "drivers/systemd/clean_up.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestCleanUp : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aCleanUpIsEssentialUnlessDeclaredDispensable()
    {
        const UnitState unit(u"web.service"_s, {{u"ExecStopPost"_s, u"/bin/umount /srv"_s}});
        QVERIFY(hasEssentialCleanUp(unit, false));
        QVERIFY(!hasEssentialCleanUp(unit, true));
        QVERIFY(!hasEssentialCleanUp(UnitState(), false));
    }

    void onlyQuadletsOwnRemovalNeedsNoKey()
    {
        const QString removal = u"/usr/bin/podman rm -v -f -i --cidfile=/run/bot.cid"_s;
        const QString start = u"/usr/bin/podman run --replace --rm --cgroups=split %1 bot"_s;
        const auto isEssentialWith = [&](const QString &key, const QVariant &value) {
            QVariantMap properties{{u"SourcePath"_s, u"/etc/bot.container"_s},
                {u"ExecStart"_s, start.arg(u"-d")}, {u"ExecStopPost"_s, removal}};
            properties[key] = value;
            return hasEssentialCleanUp({u"bot.service"_s, properties}, false);
        };
        QVERIFY(!isEssentialWith(u"ExecStart"_s, start.arg(u"--network host")));
        QVERIFY(isEssentialWith(u"ExecStart"_s, start.arg(u"--ip 192.0.2.1")));
        QVERIFY(isEssentialWith(u"ExecStart"_s, start.arg(u"--network lan:ip=192.0.2.1")));
        QVERIFY(isEssentialWith(u"ExecStart"_s, u"/usr/bin/podman run --replace bot"_s));
        QVERIFY(isEssentialWith(u"SourcePath"_s, QString()));
        QVERIFY(isEssentialWith(u"ExecStopPost"_s, QStringList{u"/bin/umount /srv"_s, removal}));
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestCleanUp)
#include "tst_clean_up.moc"
