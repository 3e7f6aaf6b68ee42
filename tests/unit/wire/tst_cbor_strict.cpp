// Is exactly the CBOR of docs/PROTOCOL.md, Content, read, and written in its one deterministic way?

#include "support/cbor_values.h"

#include <QCborArray>
#include <QCborMap>
#include <QTest>

using namespace clustd::wire;
using namespace Qt::Literals::StringLiterals;

namespace {

/// {"0000": 0, "0001": 0, ...}
QByteArray mapOf(int entries)
{
    QByteArray map = QByteArray::fromHex("b9");
    map += static_cast<char>(entries >> 8);
    map += static_cast<char>(entries & 0xff);
    for (int i = 0; i < entries; ++i)
        map += "\x64" + QByteArray::number(i, 16).rightJustified(4, '0') + '\0';
    return map;
}

} // namespace

class TestCborStrict : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void isRefused_data()
    {
        QTest::addColumn<QByteArray>("hex");
        const auto row
            = [](const char *name, const QByteArray &hex) { QTest::newRow(name) << hex; };

        row("nothing", "");
        row("a byte behind the value", "0000");
        row("a second value", "a0a0");

        row("a text of indefinite length", "7f616161ff");
        row("bytes of indefinite length", "5f4161ff");
        row("an array of indefinite length", "9f01ff");
        row("a map of indefinite length", "bf616101ff");
        row("a map of indefinite length, nested", "a16161bfff");
        row("a break alone", "ff");

        row("a tag", "c001");
        row("a tag of a long number", "d9d9f7a0");
        row("a tag, nested", "a16161c101");

        row("a half float", "f93c00");
        row("a float", "fa3fc00000");
        row("a double", "fb3ff8000000000000");
        row("a double, nested", "a16161fb3ff8000000000000");
        row("undefined", "f7");
        row("a simple value", "e0");
        row("a simple value of two bytes", "f8ff");
        row("null in two bytes", "f816");

        row("a key twice", "a2616101616102");
        row("a key twice, in a nested map", "a16178a2616101616102");
        row("a key twice, one of them with a longer length", "a261610178016102");
        row("a number as key", "a10101");
        row("bytes as key", "a1416101");
        row("an array as key", "a1806161");
        row("null as key", "a1f601");

        row("UTF-8: a stray continuation", "6180");
        row("UTF-8: cut", "61c3");
        row("UTF-8: cut at the text's end", "6261c3");
        row("UTF-8: overlong", "62c0af");
        row("UTF-8: a surrogate", "63eda080");
        row("UTF-8: beyond 10ffff", "64f4908080");
        row("UTF-8: ff", "61ff");
        row("UTF-8 broken in a key", "a161ff01");

        row("2^63", "1b8000000000000000");
        row("2^64-1", "1bffffffffffffffff");
        row("-2^63-1", "3b8000000000000000");
        row("-2^64", "3bffffffffffffffff");

        row("nine arrays",
            "818181818181818181"
            "01");
        row("nine maps", "a16161a16161a16161a16161a16161a16161a16161a16161a1616101");
        row("arrays without an end", QByteArray("81").repeated(100000));
        row("maps without an end", QByteArray("a16161").repeated(100000));

        row("a map of 129 entries", mapOf(129).toHex());
        row("a map of 129 entries, nested", "81" + mapOf(129).toHex());
        row("a map of as many entries as a client may send", mapOf(13000).toHex());

        row("reserved: info 28", "1c");
        row("reserved: info 29", "5d");
        row("reserved: info 30", "fe");
        row("an integer of indefinite length", "1f");
        row("a number cut", "1900");
        row("a number of eight bytes cut", "1b00000000000000");
        row("a text cut", "6261");
        row("a text beyond the message", "7b7fffffffffffffff");
        row("a text of 2^64-1 bytes", "7bffffffffffffffff");
        row("bytes of 2^32 bytes", "5b0000000100000000");
        row("an array cut", "8201");
        row("an array of 2^62 elements", "9b4000000000000000");
        row("a map cut before a value", "a16161");
        row("a map of 2^63 entries", "bb8000000000000000");
    }

    void isRefused()
    {
        QFETCH(QByteArray, hex);
        QVERIFY(!decodeStrict(QByteArray::fromHex(hex)));
    }

    void isRead_data()
    {
        QTest::addColumn<QByteArray>("hex");
        QTest::addColumn<QCborValue>("value");
        const auto row = [](const char *name, const QByteArray &hex, const QCborValue &value) {
            QTest::newRow(name) << hex << value;
        };
        row("0", "00", 0);
        row("2^63-1", "1b7fffffffffffffff", std::numeric_limits<qint64>::max());
        row("-1", "20", -1);
        row("-2^63", "3b7fffffffffffffff", std::numeric_limits<qint64>::min());
        row("an integer longer than needed", "1b0000000000000001", 1);
        row("a text with a longer length than needed", "780161", u"a"_s);
        row("true", "f5", true);
        row("null", "f6", QCborValue(nullptr));
        row("an empty text", "60", QString(u""_s));
        row("a text with a null byte", "63610062", QString::fromLatin1("a\0b", 3));
        row("a text beyond the first plane", "64f09f9880", QString::fromUtf8("\xf0\x9f\x98\x80"));
        row("bytes", "4200ff", QByteArray::fromHex("00ff"));
        QCborValue nested = 1;
        for (int depth = 0; depth < 8; ++depth)
            nested = QCborArray{nested};
        row("eight arrays",
            "8181818181818181"
            "01",
            nested);
        row("a map whose keys are not sorted", "a2616201616102",
            QCborMap{{u"a"_s, 2}, {u"b"_s, 1}});
    }

    void isRead()
    {
        QFETCH(QByteArray, hex);
        QFETCH(QCborValue, value);
        const auto read = decodeStrict(QByteArray::fromHex(hex));
        QVERIFY(read);
        // Compared as written, since QCborMap takes the order of keys for a difference.
        QCOMPARE(encodeDeterministic(*read).toHex(), encodeDeterministic(value).toHex());
    }

    void aMapOf128EntriesIsRead()
    {
        const auto map = decodeStrict(mapOf(128));
        QVERIFY(map);
        QCOMPARE(map->toMap().size(), 128);
        QCOMPARE(encodeDeterministic(*map).size(), mapOf(128).size() - 1); // b8 80, not b9 0080
    }

    void aByteOrderMarkIsALetterLikeAnyOther()
    {
        // Dropped, it would give one key two spellings, and one of them past who compares bytes.
        const auto text = decodeStrict(QByteArray::fromHex("64efbbbf61"));
        QVERIFY(text);
        QCOMPARE(text->toString(), u"\ufeffa"_s);
        const auto map = decodeStrict(QByteArray::fromHex("a2616101"
                                                          "64efbbbf6102"));
        QVERIFY(map);
        QCOMPARE(map->toMap().size(), 2);
        QCOMPARE(encodeDeterministic(*text), QByteArray::fromHex("64efbbbf61"));
    }

    void isWrittenInTheShortestWay_data()
    {
        QTest::addColumn<qint64>("number");
        QTest::addColumn<QByteArray>("hex");
        QTest::newRow("23") << qint64(23) << QByteArray("17");
        QTest::newRow("24") << qint64(24) << QByteArray("1818");
        QTest::newRow("255") << qint64(255) << QByteArray("18ff");
        QTest::newRow("256") << qint64(256) << QByteArray("190100");
        QTest::newRow("65535") << qint64(65535) << QByteArray("19ffff");
        QTest::newRow("65536") << qint64(65536) << QByteArray("1a00010000");
        QTest::newRow("2^32-1") << qint64(0xffffffff) << QByteArray("1affffffff");
        QTest::newRow("2^32") << qint64(0x100000000) << QByteArray("1b0000000100000000");
        QTest::newRow("-24") << qint64(-24) << QByteArray("37");
        QTest::newRow("-25") << qint64(-25) << QByteArray("3818");
        QTest::newRow("-2^63") << std::numeric_limits<qint64>::min()
                               << QByteArray("3b7fffffffffffffff");
    }

    void isWrittenInTheShortestWay()
    {
        QFETCH(qint64, number);
        QFETCH(QByteArray, hex);
        QCOMPARE(encodeDeterministic(number).toHex(), hex);
    }

    void keysAreWrittenInBytewiseOrderOfTheirEncoding()
    {
        // By the encoding, shorter keys come first: their length stands in front.
        const QCborMap map{{u"aa"_s, 1}, {u"b"_s, 2}, {u"ab"_s, 3}, {u"a"_s, 4}};
        QCOMPARE(encodeDeterministic(map).toHex(),
            QByteArray("a4"
                       "616104"
                       "616202"
                       "62616101"
                       "62616203"));
    }
};

QTEST_APPLESS_MAIN(TestCborStrict)
#include "tst_cbor_strict.moc"
