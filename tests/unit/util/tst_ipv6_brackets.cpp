// Is an IPv6 address that was typed as 'ip address' shows it understood, and nothing else taken for
// one?

#include "util/ipv6_brackets.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestIpv6Brackets : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void meansAnAddress_data()
    {
        QTest::addColumn<QString>("typed");
        QTest::addColumn<int>("usualPort");
        QTest::addColumn<QString>("meant");
        const auto row
            = [](const char *name, const QString &typed, int port, const QString &meant) {
                  QTest::newRow(name) << typed << port << meant;
              };
        row("alone", u"fd00:10::1"_s, 0, u"[fd00:10::1]"_s);
        row("with the usual port", u"fd00:10::1"_s, 3001, u"[fd00:10::1]:3001"_s);
        row("with a port", u"fd00:10::1:3080"_s, 3001, u"[fd00:10::1]:3080"_s);
        row("a short group is no port", u"fd00:10::1:2"_s, 3001, u"[fd00:10::1:2]:3001"_s);
        row("the usual port may be short", u"::1:53"_s, 53, u"[::1]:53"_s);
        row("any address", u":::3080"_s, 3080, u"[::]:3080"_s);
        row("in a URL", u"tcp://::1:5432"_s, 0, u"tcp://[::1]:5432"_s);
        row("in a URL with a path", u"http://fd00::1/a:b"_s, 0, u"http://[fd00::1]/a:b"_s);
        row("in brackets already", u"ws://[fd00:10::1]:3001"_s, 3001, {});
        row("IPv4", u"10.0.0.1:3001"_s, 3001, {});
        row("a name", u"cm-1:3001"_s, 3001, {});
        row("nothing", {}, 3001, {});
    }
    void meansAnAddress()
    {
        QFETCH(QString, typed);
        QFETCH(int, usualPort);
        QTEST(bracketed(typed, usualPort), "meant");
    }
};

QTEST_APPLESS_MAIN(TestIpv6Brackets)
#include "tst_ipv6_brackets.moc"
