// Do links leave from the machine's own address, without changing the network that they use?

#include "link/source_address.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace clustd::link;

class TestSourceAddress : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void replacesOnlyWithinANetwork()
    {
        const auto ip = [](const char *text) { return QHostAddress(QString::fromLatin1(text)); };
        const std::vector<SourceCandidate> local{{ip("10.0.0.100"), 24}, {ip("10.0.0.7"), 16},
            {ip("10.0.0.1"), 16}, {ip("192.168.0.1"), 24}, {ip("192.0.2.5"), 24},
            {ip("fd00::10"), 64}, {ip("fd00::1"), 64}};
        SourcePolicy policy{ip("10.0.0.1"), {ip("10.0.0.100"), ip("192.0.2.5"), ip("fd00::10")}};
        const auto source = [&](const char *kernelChoice, const char *destination) {
            return policy.replacementFor(ip(kernelChoice), local, ip(destination)).toString();
        };
        QCOMPARE(source("10.0.0.100", "10.0.0.2"), u"10.0.0.1"_s);
        QCOMPARE(source("10.0.0.100", "198.51.100.1"), u"10.0.0.1"_s);
        QCOMPARE(source("10.0.0.7", "10.0.0.2"), u"10.0.0.1"_s);
        QCOMPARE(source("fd00::10", "fd00::2"), u"fd00::1"_s);
        QCOMPARE(source("192.168.0.1", "192.168.0.2"), QString());
        QCOMPARE(source("192.0.2.5", "198.51.100.1"), QString());

        policy.ownAddress.clear();
        QCOMPARE(source("10.0.0.100", "10.0.0.2"), u"10.0.0.7"_s);
        QCOMPARE(source("10.0.0.1", "10.0.0.2"), QString());
    }
};

QTEST_GUILESS_MAIN(TestSourceAddress)
#include "tst_source_address.moc"
