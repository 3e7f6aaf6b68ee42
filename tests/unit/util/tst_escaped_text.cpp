// Can words of others make a terminal, a log or a screen do anything but show them?

#include "util/control_characters.h"
#include "util/escaped_text.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestEscapedText : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void whatWouldBeObeyedIsSpelledOut_data()
    {
        QTest::addColumn<QString>("text");
        QTest::addColumn<QString>("shown");
        QTest::addColumn<QString>("cell");
        QTest::addColumn<QByteArray>("logged");
        const auto row = [](const char *name, const QString &text, const QString &shown,
                             const QString &cell, const QByteArray &logged) {
            QTest::newRow(name) << text << shown << cell << logged;
        };
        const QString letters = u"Zürich → 東京 🙂"_s;
        row("letters of any language", letters, letters, letters, letters.toUtf8());
        row("an escape", u"a\x1b[2J"_s, u"a\\u001b[2J"_s, u"a·[2J"_s, "a?[2J");
        row("the same in one letter (C1)", u"a\u009b2J"_s, u"a\\u009b2J"_s, u"a·2J"_s, "a??2J");
        row("a turned direction", u"a\u202eb"_s, u"a\\u202eb"_s, u"a·b"_s, "a???b");
        row("another line", u"a\u2028b"_s, u"a\\u2028b"_s, u"a·b"_s, "a???b");
        row("a tag of two units", u"a\U000e0041"_s, u"a\\udb40\\udc41"_s, u"a··"_s, "a????");
        // Depending on its version, Qt encodes a lone surrogate as "?" or as U+FFFD.
        const QString half = u"a"_s + QChar(0xd83d);
        row("half a letter", half, u"a\\ud83d"_s, u"a·"_s, half.toUtf8());
    }

    void whatWouldBeObeyedIsSpelledOut()
    {
        QFETCH(QString, text);
        QFETCH(QString, shown);
        QFETCH(QString, cell);
        QFETCH(QByteArray, logged);
        QCOMPARE(visible(text), shown);
        QCOMPARE(visibleLines(text + u"\n\tb"_s), shown + u"\n\tb"_s);
        QCOMPARE(printable(text), cell);
        QCOMPARE(printable(text).size(), text.size());
        QByteArray bytes = text.toUtf8();
        blotOut(std::span(bytes.data(), std::size_t(bytes.size())));
        QCOMPARE(bytes, logged);
    }

    void jsonMeansTheSame()
    {
        const QJsonObject object{{u"reason"_s, u"\u009b2J \u202e \U000e0041 \"\\ \n"_s}};
        const QByteArray line = QJsonDocument(object).toJson(QJsonDocument::Compact);
        const QString shown = visible(QString::fromUtf8(line));
        QVERIFY(shown.toUtf8() != line);
        QCOMPARE(QJsonDocument::fromJson(shown.toUtf8()).object(), object);
    }

    void bytesThatAreNoTextAreBlottedOut()
    {
        QByteArray bytes("a\xff\xc3(\xe2\x82", 6);
        blotOut(std::span(bytes.data(), std::size_t(bytes.size())));
        QCOMPARE(bytes,
            QByteArray("a?"
                       "?(??"));
    }
};

QTEST_APPLESS_MAIN(TestEscapedText)
#include "tst_escaped_text.moc"
