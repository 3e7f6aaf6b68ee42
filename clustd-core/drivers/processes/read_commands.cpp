#include "drivers/processes/read_commands.h"

#include "util/words.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using yaml::Reading;
using yaml::Section;
using yaml::YamlNode;

namespace {

/// `check: no` is no command. Only `'false'` in quotes is the program of that name.
bool isNoCommand(const YamlNode &node)
{
    return node.kind == YamlNode::Kind::Scalar && meansNone(node.text)
        && !(node.isQuoted && node.text == u"false");
}

} // namespace

Command readCommand(const Section &driver, const QString &key, Reading &reading)
{
    const YamlNode *node = driver.find(key);
    if (node == nullptr)
        return {};
    if (isNoCommand(*node)) {
        if (key != u"check" && key != u"preflight")
            driver.fault(key, quoted(node->text) + u" is not a command"_s,
                u"write a command ('true' does nothing), or remove the key"_s);
        return {};
    }
    if (node->kind != YamlNode::Kind::List) {
        const std::optional<QString> text = driver.text(key);
        return text ? Command{{u"/bin/sh"_s, u"-c"_s, *text}} : Command();
    }
    Command command;
    for (std::size_t i = 0; i < node->children.size(); ++i) {
        const YamlNode &word = node->children[i];
        const QString path = u"%1[%2]"_s.arg(driver.path(key)).arg(i);
        // Later words may be empty: a program may want that.
        if (i > 0 && word.kind == YamlNode::Kind::Scalar) {
            command.argv += word.text;
            continue;
        }
        if (const auto text = elementText(word, path, u"text; quote it if necessary"_s, reading))
            command.argv += *text;
    }
    if (node->children.empty())
        driver.fault(key, u"is an empty list"_s, u"write the program and its arguments"_s);
    return command;
}

Environment readEnvironment(const Section &driver, Reading &reading)
{
    Environment result;
    const Section env = Section::ofAnyKeys(driver.find(u"env"_s), driver.path(u"env"_s), reading);
    static const QRegularExpression form(u"^[A-Za-z_][A-Za-z0-9_]*$"_s);
    for (const QString &key : env.keys()) {
        const YamlNode *value = env.find(key);
        if (!form.match(key).hasMatch()) {
            env.fault(key, u"is not a valid environment variable name"_s,
                u"use letters, digits and '_'"_s);
        } else if (key.startsWith(u"CLUSTD_")) {
            env.fault(key, u"names starting with CLUSTD_ are set by clustd itself"_s,
                u"choose another name"_s);
        } else if (value->kind == YamlNode::Kind::List || value->kind == YamlNode::Kind::Map) {
            env.fault(key, u"is %1"_s.arg(kindText(value->kind)), u"give it a single value"_s);
        } else {
            result.emplace_back(key, value->text);
        }
    }
    return result;
}

} // namespace clustd::drivers
