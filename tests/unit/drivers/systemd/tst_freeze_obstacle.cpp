// Is a unit frozen only if its stop would do nothing but end its own processes? (G10)

#include "drivers/systemd/freeze_obstacle.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestFreezeObstacle : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyAHarmlessSettingAllowsFreezing_data()
    {
        QTest::addColumn<bool>("isObstacle");
        for (const char *line : {"ExecStop=/bin/kill -s TERM $MAINPID", "ExecStop=kill ${MAINPID}",
                 "ExecStop=/sbin/start-stop-daemon --stop --retry QUIT/5 --pidfile /run/a.pid",
                 "ExecStop=/bin/sh -c /bin/kill -s TERM $(/bin/cat /var/run/nginx.pid)",
                 "ExecStop=/usr/sbin/nginx -s quit", "ExecStart=/usr/bin/docker-registry serve",
                 "ExecStart=/usr/bin/backup /var/lib/docker", "FailureAction=none",
                 "RequiredBy=driver.service"})
            QTest::newRow(line) << false;
        for (const char *line : {"ExecStop=/bin/sh -c kill $MAINPID; umount /srv",
                 "ExecStop=/usr/bin/pkill worker", "ExecStop=/opt/app/stop.sh",
                 "ExecStopPost=/bin/true", "ExecStart=/usr/bin/docker compose up",
                 "ExecStart=/bin/sh -c cd /srv && podman run web", "ConsistsOf=worker.service",
                 "BoundBy=worker.service", "OnFailure=undo.service", "PAMName=login",
                 "Delegate=true", "RuntimeMaxUSec=60000000"})
            QTest::newRow(line) << true;
    }

    void onlyAHarmlessSettingAllowsFreezing()
    {
        QFETCH(bool, isObstacle);
        const QString line = QString::fromLatin1(QTest::currentDataTag());
        const UnitState unit(u"web.service"_s, {{line.section(u'=', 0, 0), line.section(u'=', 1)}});
        const ExclusiveResource driver{ExclusiveResource::Kind::Unit, u"driver.service"_s, {}};
        QCOMPARE(!freezeObstacle(unit, {}, {driver}).isEmpty(), isObstacle);
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestFreezeObstacle)
#include "tst_freeze_obstacle.moc"
