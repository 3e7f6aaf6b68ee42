#include "commands/questions.h"

#include "output.h"

#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

Questions::Questions(const Arguments &arguments)
    : m_isInteractive(
        !arguments.isJson() && !arguments.isSet(u"yes"_s) && isatty(STDIN_FILENO) != 0)
{
}

QCommandLineOption Questions::yesOption()
{
    return {u"yes"_s, u"Do not prompt; behave as if there were no terminal."_s};
}

QString Questions::ask(const QString &question)
{
    if (!m_isInteractive || m_isCancelled)
        return {};
    printOut(question + u": "_s);
    const QString line = m_input.readLine();
    m_isCancelled = line.isNull();
    return line.trimmed();
}

bool Questions::askYesOrNo(const QString &question, bool defaultAnswer)
{
    const QString answer = ask(question + (defaultAnswer ? u" [Y/n]"_s : u" [y/N]"_s));
    return !m_isCancelled
        && (answer.isEmpty() ? defaultAnswer : answer.startsWith(u'y', Qt::CaseInsensitive));
}

bool Questions::confirm(const QStringList &changes)
{
    for (const QString &change : changes)
        printNote(change);
    return changes.isEmpty() || askYesOrNo(u"Continue?"_s, true);
}

} // namespace clustd::daemon
