// Does a real BIND point a name to the master, and refuse what comes late or from others?

#include "drivers/dns/tsig_key.h"
#include "unit/drivers/dns/bind_server.h"
#include "unit/drivers/driver_by_hand.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestDnsRfc2136 : public QObject
{
    Q_OBJECT

private:
    [[nodiscard]] QString make(const QByteArray &keys, const QString &key = u"clustd.key"_s,
        const QByteArray &record = "www.example.com")
    {
        return m_hand->make("{name: name, type: dns, provider: rfc2136, server: '"
            + m_bind->address() + "', record: " + record + ", key_file: '" + m_bind->path(key)
            + "', " + keys + "}");
    }

    std::unique_ptr<DriverByHand> m_hand;
    std::unique_ptr<test::BindServer> m_bind;

private Q_SLOTS:
    void initTestCase()
    {
        if (!test::BindServer::isInstalled())
            QSKIP("BIND is not installed (Debian: bind9, bind9-dnsutils)");
        m_bind = std::make_unique<test::BindServer>();
        QVERIFY2(m_bind->isReady(), qPrintable(m_bind->log()));
    }
    void init()
    {
        m_hand = std::make_unique<DriverByHand>();
        QVERIFY(m_bind->update("update delete www.example.com.\n"));
    }

    void pointsToTheMaster()
    {
        QCOMPARE(make("target: [203.0.113.10, '2001:db8::10']"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        const QStringList both{u"A 203.0.113.10 60"_s, u"AAAA 2001:db8::10 60"_s};
        QCOMPARE(m_bind->rows(), both);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_bind->rows(), both);

        QCOMPARE(make("target: cm-2.example.com, ttl: 30s, zone: example.com"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_bind->rows(), QStringList{u"CNAME cm-2.example.com. 30"_s});
        QCOMPARE(make("target: 203.0.113.12"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_bind->rows(), QStringList{u"A 203.0.113.12 60"_s});
    }

    /// The server answers for names that do not exist.
    void aWildcardIsNotInTheWay()
    {
        const QString name = u"www.wild.example.com"_s;
        QCOMPARE(m_bind->rows(name).size(), 2);
        QCOMPARE(
            make("target: 203.0.113.10, timeouts: {start: 5s}", u"clustd.key"_s, name.toUtf8()),
            QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_bind->rows(name), QStringList{u"A 203.0.113.10 60"_s});
    }

    void putsRightWhatSomebodyChanges()
    {
        QCOMPARE(make("target: 203.0.113.10, look_every: 1ms"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(m_bind->update("update add www.example.com. 60 A 203.0.113.66\n"));
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_bind->rows(), QStringList{u"A 203.0.113.10 60"_s});
        QVERIFY(m_hand->output.contains(
            u"www.example.com points to 203.0.113.10, 203.0.113.66 -> set to 203.0.113.10"_s));
    }

    void saysWhatIsWrong_data()
    {
        QTest::addColumn<QString>("key");
        QTest::addColumn<QByteArray>("record");
        QTest::addColumn<QString>("why");
        const QByteArray www = "www.example.com";
        QTest::newRow("an unknown key")
            << u"stranger.key"_s << www << u"answered NOTAUTH; the key in"_s;
        QTest::newRow("a forged key")
            << u"forged.key"_s << www << u"answered NOTAUTH; the key in"_s;
        QTest::newRow("no key") << u"zone"_s << www
                                << u"does not contain a key in the format of tsig-keygen"_s;
        QTest::newRow("not its zone")
            << u"clustd.key"_s << QByteArray("www.example.org")
            << u"answered REFUSED; the server must be the zone's primary"_s;
    }
    void saysWhatIsWrong()
    {
        QFETCH(QString, key);
        QFETCH(QByteArray, record);
        QFETCH(QString, why);
        QCOMPARE(make("target: 203.0.113.10, timeouts: {start: 3s}", key, record), QString());
        const QString said = m_hand->start();
        QVERIFY2(said.contains(why), qPrintable(said));
    }

    /// BIND takes an alias beside other records without a word, and does nothing.
    void anAliasThatCannotStandIsNoSuccess()
    {
        QCOMPARE(make("target: cm-1.example.com, timeouts: {start: 5s}", u"clustd.key"_s,
                     "mail.example.com"),
            QString());
        const QString said = m_hand->start();
        QVERIFY2(said.contains(u"it may have other records"), qPrintable(said));
        QCOMPARE(m_bind->rows(u"mail.example.com"_s), QStringList{u"MX 10 60"_s});
    }

    void saysThatNobodyAnswers()
    {
        test::BindServer other;
        QVERIFY2(other.isReady(), qPrintable(other.log()));
        QCOMPARE(m_hand->make("{name: name, type: dns, provider: rfc2136, record: www.example.com, "
                              "target: 203.0.113.10, timeouts: {start: 5s}, server: '"
                     + other.address() + "', key_file: '" + m_bind->path(u"clustd.key"_s) + "'}"),
            QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        other.stop();
        const QString said = m_hand->start();
        QVERIFY2(said.contains(u"no answer from 127.0.0.1: "_s) && said.contains(u"refused"),
            qPrintable(said));
        // What is not known to be wrong is left alone.
        m_hand->driver->reassert();
        QCOMPARE(m_hand->check(), u"ok"_s);
    }

    void readsKeys_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QByteArray>("secret");
        QTest::newRow("plain") << QByteArray(
            "key k { algorithm hmac-sha512; secret \"ab//cd==\"; };")
                               << QByteArray("ab//cd==");
        QTest::newRow("with comments") << QByteArray(
            "/* } */ key \"k\" { # of k }\n secret ab; // }\n algorithm HMAC-SHA512; };")
                                       << QByteArray("ab");
        QTest::newRow("half") << QByteArray("key k { secret ab; };") << QByteArray();
    }
    void readsKeys()
    {
        QFETCH(QByteArray, text);
        QFETCH(QByteArray, secret);
        const Result<TsigKey> key = parseTsigKey(text, u"k"_s);
        QCOMPARE(key.has_value(), !secret.isEmpty());
        if (key) {
            QCOMPARE(key->name, "k");
            QCOMPARE(key->algorithm, "hmac-sha512");
            QCOMPARE(key->secret, secret);
        }
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDnsRfc2136)
#include "tst_dns_rfc2136.moc"
