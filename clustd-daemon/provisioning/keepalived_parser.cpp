#include "provisioning/keepalived_parser.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QHash>
#include <QRegularExpression>

#include <glob.h>
#include <utility>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

// These limits end the expansion of parameters and includes that refer to themselves.
constexpr int kKeepalivedDepthMax = 32;
constexpr int kKeepalivedLinesMax = 200'000;
constexpr qsizetype kKeepalivedLineLengthMax = 65'536;

QString withoutKeepalivedComment(const QString &line)
{
    static const QRegularExpression code(uR"(^(?:"(?:\\.|[^"\\])*+"|'[^']*+'|[^#!])*+)"_s);
    return code.match(line).captured().trimmed();
}

QStringList expandGlob(const QString &pattern)
{
    QStringList paths;
    glob_t found{};
    if (::glob(QFile::encodeName(pattern).constData(), GLOB_BRACE, nullptr, &found) == 0) {
        for (std::size_t i = 0; i < found.gl_pathc; ++i)
            paths += QFile::decodeName(found.gl_pathv[i]);
    }
    ::globfree(&found);
    return paths;
}

class KeepalivedParser
{
public:
    explicit KeepalivedParser(QString configId)
        : m_configId(std::move(configId))
    {
    }

    KeepalivedFile parse(const QString &path)
    {
        m_parameters[u"_INSTANCE"_s] = m_configId;
        readFile(path, 0);
        if (m_blocks.size() > 1)
            m_result.problems += m_blocks.back()->location + u": this block is not closed"_s;
        m_result.problems.removeDuplicates();
        return m_result;
    }

private:
    void reportProblem(const QString &what) { m_result.problems += m_location + u": "_s + what; }

    void readFile(const QString &path, int depth)
    {
        const QFileInfo info(path);
        if (info.isDir() || m_openFiles.contains(info))
            return;
        QFile file(path);
        if (!info.isFile() || !file.open(QIODevice::ReadOnly)) {
            m_result.problems += path + u": this file cannot be read"_s;
            return;
        }
        m_openFiles += info;
        const QStringList lines = QString::fromUtf8(file.readAll()).split(u'\n');
        for (qsizetype i = 0; i < lines.size(); ++i) {
            m_location = path + u':' + QString::number(i + 1);
            m_parameters[u"_PWD"_s] = info.absolutePath();
            QString line = withoutKeepalivedComment(lines[i]);
            while (line.endsWith(u'\\') && i + 1 < lines.size()) {
                if (const QString next = withoutKeepalivedComment(lines[++i]); !next.isEmpty())
                    line = line.chopped(1) + u'\n' + next;
            }
            readLine(line, depth);
        }
        m_openFiles.removeLast();
    }

    void readLine(const QString &line, int depth)
    {
        static const QRegularExpression condition(uR"((?s)^@(\^?)(\S+)\s*(.*))"_s);
        static const QRegularExpression definition(uR"((?s)^\$(\w+)=\s*(.*))"_s);
        static const QRegularExpression include(uR"(^include[rmwba]?\s+["']?([^"']+))"_s);
        if (depth > kKeepalivedDepthMax || line.size() > kKeepalivedLineLengthMax
            || m_lineCount >= kKeepalivedLinesMax) {
            if (!std::exchange(m_isTruncated, true))
                reportProblem(u"this line expands to too much text"_s);
            return;
        }
        ++m_lineCount;
        if (const auto conditional = condition.match(line); conditional.hasMatch()) {
            if ((conditional.captured(2) == m_configId) == conditional.captured(1).isEmpty())
                readLine(conditional.captured(3), depth + 1);
        } else if (const auto defined = definition.match(line); defined.hasMatch()) {
            m_parameters[defined.captured(1)] = defined.captured(2);
        } else if (line.startsWith(u'~')) {
            readSequence(line, depth);
        } else if (const QString expanded = substituteParameters(line); expanded != line) {
            for (const QString &part : expanded.split(u'\n'))
                readLine(part.trimmed(), depth + 1);
        } else if (const auto included = include.match(line); included.hasMatch()) {
            const QString pattern = m_openFiles.last().dir().filePath(included.captured(1));
            const QStringList paths = expandGlob(pattern);
            if (paths.isEmpty() && !pattern.contains(u'*'))
                reportProblem(u"no file matches "_s + pattern);
            for (const QString &path : paths)
                readFile(path, depth + 1);
        } else {
            readWords(line);
        }
    }

    /// Expands `~SEQ(NAME, [START, [STEP,]] END) LINE`. Other loops are reported, and read once.
    void readSequence(const QString &line, int depth)
    {
        static const QRegularExpression sequence(
            uR"(^~SEQ\((\w+),((?:-?\d{1,6},){0,2}-?\d{1,6})$)"_s);
        const auto match
            = sequence.match(substituteParameters(line.section(u')', 0, 0)).remove(u' '));
        const QString body = line.section(u')', 1).trimmed();
        const QStringList numbers = match.captured(2).split(u',');
        const int first = numbers.size() > 1 ? numbers.first().toInt() : 1;
        const int last = numbers.last().toInt();
        const int step = numbers.size() == 3 ? numbers[1].toInt() : last < first ? -1 : 1;
        if (!match.hasMatch() || step == 0) {
            reportProblem(u"clustd cannot expand this loop"_s);
            readLine(body, depth + 1);
            return;
        }
        for (int i = first; (step > 0 ? i <= last : i >= last) && !m_isTruncated; i += step) {
            m_parameters[match.captured(1)] = QString::number(i);
            readLine(body, depth + 1);
        }
    }

    [[nodiscard]] QString substituteParameters(const QString &line) const
    {
        static const QRegularExpression reference(uR"(\$(?|\{(\w+)\}|(\w+)(?=\s|$)))"_s);
        QString result;
        qsizetype end = 0;
        for (const QRegularExpressionMatch &match : reference.globalMatch(line)) {
            if (result.size() > kKeepalivedLineLengthMax)
                break;
            result += line.mid(end, match.capturedStart() - end)
                + m_parameters.value(match.captured(1), match.captured());
            end = match.capturedEnd();
        }
        return result + line.mid(end);
    }

    void readWords(const QString &line)
    {
        static const QRegularExpression token(
            uR"([{}]|(?:"(?:\\.|[^"\\])*+"|'[^']*+'|\$\{[^}]*+\}|[^\s{}])++)"_s);
        bool isArgument = false;
        for (const QRegularExpressionMatch &match : token.globalMatch(line)) {
            QString word = match.captured();
            std::vector<KeepalivedDirective> &siblings = m_blocks.back()->children;
            if (word != u"{" && word != u"}") {
                word.remove(u'"').remove(u'\'');
                if (std::exchange(isArgument, true))
                    siblings.back().arguments += word;
                else
                    siblings.push_back({word, {}, m_location});
                continue;
            }
            isArgument = false;
            // An opening brace may be on the line after its keyword.
            if (word == u"{" && !siblings.empty() && std::ssize(m_blocks) < kKeepalivedDepthMax)
                m_blocks.push_back(&siblings.back());
            else if (word == u"}" && m_blocks.size() > 1)
                m_blocks.pop_back();
            else
                reportProblem(u"unexpected '%1'"_s.arg(word));
        }
    }

    const QString m_configId;
    KeepalivedFile m_result;
    /// The open blocks. Only the innermost one gains children, so the pointers stay valid.
    std::vector<KeepalivedDirective *> m_blocks{&m_result.root};
    QHash<QString, QString> m_parameters;
    QFileInfoList m_openFiles;
    QString m_location;
    int m_lineCount = 0;
    bool m_isTruncated = false;
};

} // namespace

std::vector<const KeepalivedDirective *> KeepalivedDirective::findAll(
    const QStringList &keywords) const
{
    std::vector<const KeepalivedDirective *> found;
    for (const KeepalivedDirective &child : children) {
        if (keywords.contains(child.keyword))
            found.push_back(&child);
        const auto nested = child.findAll(keywords);
        found.insert(found.end(), nested.begin(), nested.end());
    }
    return found;
}

KeepalivedFile parseKeepalivedFile(const QString &path, const QString &configId)
{
    return KeepalivedParser(configId).parse(path);
}

} // namespace clustd::provisioning
