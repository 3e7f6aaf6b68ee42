// Does a file that is no YAML get a helpful error, without a word of what stands in it?

#include "yaml/syntax_fault.h"

#include <QTest>

using namespace clustd::yaml;
using namespace Qt::Literals::StringLiterals;

class TestSyntaxFaults : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void saysWhatToWrite_data()
    {
        QTest::addColumn<QByteArray>("secret");
        QTest::addColumn<QString>("remedy");
        const auto row = [](const char *name, const QByteArray &secret, const char *remedy) {
            QTest::newRow(name) << secret << QString::fromUtf8(remedy);
        };
        row("an alias", "*hunter2", "begins with '*' in single quotes");
        row("an alias and more", "*hunter2 hunter2", "begins with '*' in single quotes");
        row("an anchor", "&", "begins with '&' in single quotes");
        row("a tag", "!<hunter2", "begins with '!' in single quotes");
        row("a reserved character", "@hunter2", "begins with '@'");
        row("a directive", "%hunter2", "'%'");
        row("an escape", "\"hunter2\\hunter2\"", "write the backslash twice");
        row("no hexadecimal number", "\"hunter2\\xhunter2\"", "write the backslash twice");
        row("no character", "\"\\ud800hunter2\"", "write the backslash twice");
        row("an open bracket", "[hunter2", "close it");
        row("an open brace", "{hunter2", "close it");
        row("a closing bracket", "]hunter2", "remove it");
        row("a list behind a key", "- hunter2", "begins with '- '");
        row("a text behind a bar", "|hunter2", "in single quotes");
        row("a colon", "hunter2: hunter2", "contains ': '");
        row("behind a quote", "'hunter2'hunter2", "check indentation, quotes");
        row("an open quote", "'hunter2", "close it");
    }

    void saysWhatToWrite()
    {
        QFETCH(QByteArray, secret);
        QFETCH(QString, remedy);
        const YamlDocument document = parseYaml("name: web\nsecret: " + secret + "\nlast: 1\n");
        QCOMPARE(document.faults.size(), 1U);
        const YamlFault &fault = document.faults.front();
        QVERIFY2(fault.line >= 2, qPrintable(QString::number(fault.line)));
        QVERIFY2(fault.what.startsWith(u"invalid YAML: "), qPrintable(fault.what));
        QVERIFY2(fault.remedy.contains(remedy), qPrintable(fault.what + u"; "_s + fault.remedy));
        QVERIFY(!(fault.what + fault.remedy).contains(u"hunter"));
    }

    void namesInvisibleCharacters_data()
    {
        QTest::addColumn<QByteArray>("line");
        QTest::addColumn<QString>("says");
        QTest::newRow("in the indentation") << QByteArray("\xc2\xa0 id: x") << u"non-breaking"_s;
        QTest::newRow("after a colon") << QByteArray("id:\xc2\xa0x") << u"non-breaking"_s;
        QTest::newRow("in a value") << QByteArray("id: x\xc2\xa0y") << QString();
        QTest::newRow("a bare CR") << QByteArray("# old Mac\rid: x") << u"carriage return"_s;
        QTest::newRow("a CR that hides nothing") << QByteArray("# one\r# two") << QString();
        QTest::newRow("in a block scalar")
            << QByteArray("body: |\n  a\n\n  note:\xc2\xa0x\n  \xc2\xa0y") << QString();
        QTest::newRow("CR LF") << QByteArray("id: x\r") << QString();
    }

    void namesInvisibleCharacters()
    {
        QFETCH(QByteArray, line);
        QFETCH(QString, says);
        const YamlDocument document = parseYaml("name: web\n" + line + '\n');
        QCOMPARE(document.faults.empty(), says.isEmpty());
        for (const YamlFault &fault : document.faults)
            QVERIFY2(fault.line == 2 && fault.what.contains(says), qPrintable(fault.what));
    }

    void namesATabInTheIndentation()
    {
        for (const char *text :
            {"a:\n\tb: 1\n", "a:\n  \tb: 1\n", "a:\n\t- b\n", "a: '1'\n\tb: 1\n"}) {
            const YamlDocument document = parseYaml(text);
            QVERIFY2(document.faults.size() == 1 && document.faults[0].line == 2, text);
            QVERIFY2(document.faults[0].what.contains(u"with a tab"), text);
        }
        QVERIFY(parseYaml("a: [\n\tb]\nc: |\n  x\n  \ty\n").faults.empty());
    }

    void limitsWhatAliasesCopy()
    {
        const QByteArray text = "a: &a " + QByteArray(500'000, 'x') + "\nb: [";
        QVERIFY(parseYaml(text + "*a]").faults.empty());
        QCOMPARE(parseYaml(text + QByteArray("*a, ").repeated(9000) + "*a]").faults.size(), 1U);
    }

    /// Other versions of the reader quote more of the file, and know other faults.
    void repeatsNothingOfTheReader_data()
    {
        QTest::addColumn<QString>("what");
        QTest::newRow("the referenced anchor is not defined: hunter2")
            << u"invalid YAML: an alias ('*') without its anchor ('&')"_s;
        QTest::newRow("bad YAML version: hunter2") << u"invalid YAML"_s;
        QTest::newRow("hunter2 is unheard of") << u"invalid YAML"_s;
    }

    void repeatsNothingOfTheReader()
    {
        QFETCH(QString, what);
        const YamlFault fault = syntaxFault(7, QTest::currentDataTag());
        QCOMPARE(fault.line, 7);
        QCOMPARE(fault.what, what);
        QVERIFY(!fault.remedy.isEmpty() && !fault.remedy.contains(u"hunter"));
    }
};

QTEST_APPLESS_MAIN(TestSyntaxFaults)
#include "tst_syntax_faults.moc"
