#include "program.h"

#include "command_line.h"
#include "commands/command_table.h"

namespace clustd::manual {

using namespace Qt::Literals::StringLiterals;

Program clustdProgram()
{
    Program program;
    program.name = u"clustd"_s;
    // A command without options of its own shows those of all.
    program.options = daemon::shownOptions(daemon::Command());
    for (const daemon::Command &command : daemon::commandTable())
        program.commands.push_back(
            {command.name, command.summary, command.details, command.argumentsSyntax,
                daemon::shownOptions(command), command.group, command.examples});
    return program;
}

} // namespace clustd::manual
