#include "yaml/syntax_fault.h"

#include <yaml-cpp/exceptions.h>

#include <algorithm>
#include <array>
#include <vector>

namespace clustd::yaml {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A group of yaml-cpp errors that share one explanation and remedy.
struct SyntaxErrorKind
{
    std::vector<std::string_view>
        /// yaml-cpp has no error codes, so errors are recognized by how their messages begin.
        messagePrefixes;
    QString explanation;
    QString remedy;
};

const QString kGenericSyntaxRemedy
    = u"check indentation, quotes and colons on this line and the one before"_s;

const std::vector<SyntaxErrorKind> &syntaxErrorKinds()
{
    using namespace YAML::ErrorMsg;
    static const std::vector<SyntaxErrorKind> kinds{
        {{EOF_IN_SCALAR}, u"a quote is still open at the end of the file"_s,
            u"close it; it may be on an earlier line"_s},
        {{DOC_IN_SCALAR}, u"a quote is still open where a line begins with '---'"_s,
            u"close it; it may be on an earlier line"_s},
        {{UNKNOWN_ANCHOR, ALIAS_NOT_FOUND, CHAR_IN_ALIAS, ALIAS_CONTENT},
            u"an alias ('*') without its anchor ('&')"_s,
            u"put a value that begins with '*' in single quotes"_s},
        {{ANCHOR_NOT_FOUND, CHAR_IN_ANCHOR, MULTIPLE_ANCHORS}, u"an anchor ('&') without a name"_s,
            u"put a value that begins with '&' in single quotes"_s},
        {{CHAR_IN_TAG_HANDLE, TAG_WITH_NO_SUFFIX, END_OF_VERBATIM_TAG, MULTIPLE_TAGS},
            u"a tag ('!') without a name"_s,
            u"put a value that begins with '!' in single quotes"_s},
        {{UNKNOWN_TOKEN}, u"a value cannot begin with this character"_s,
            u"put a value that begins with '@', '%' or '`' in single quotes"_s},
        {{INVALID_ESCAPE, INVALID_HEX, INVALID_UNICODE},
            u"an unknown escape sequence in double quotes"_s,
            u"use single quotes, or write the backslash twice"_s},
        {{TAB_IN_INDENTATION}, u"the line is indented with a tab"_s, u"indent it with spaces"_s},
        {{END_OF_SEQ_FLOW, END_OF_MAP_FLOW}, u"a '[' or '{' is not closed"_s,
            u"close it, or put a value that begins with it in single quotes"_s},
        {{FLOW_END}, u"a ']' or '}' has no opening bracket"_s,
            u"remove it, or put a value that begins with it in single quotes"_s},
        {{BLOCK_ENTRY}, u"a list cannot begin here"_s,
            u"begin it on a line of its own, or put a value that begins with '- ' in single quotes"_s},
        {{CHAR_IN_BLOCK, ZERO_INDENT_IN_BLOCK}, u"there is text after a '|' or '>'"_s,
            u"write it on the lines below, or put the whole value in single quotes"_s},
        {{MAP_KEY, MAP_VALUE}, u"a key is not allowed here"_s,
            kGenericSyntaxRemedy + u"; put a value that contains ': ' in single quotes"_s},
        {{END_OF_MAP, END_OF_SEQ}, u"unexpected indentation or text"_s, kGenericSyntaxRemedy}};
    return kinds;
}

} // namespace

YamlFault syntaxFault(int line, std::string_view parserMessage)
{
    const QString what = u"invalid YAML"_s;
    const std::vector<SyntaxErrorKind> &kinds = syntaxErrorKinds();
    const auto kind
        = std::find_if(kinds.begin(), kinds.end(), [parserMessage](const SyntaxErrorKind &one) {
              return std::any_of(one.messagePrefixes.begin(), one.messagePrefixes.end(),
                  [parserMessage](
                      std::string_view beginning) { return parserMessage.starts_with(beginning); });
          });
    if (kind == kinds.end())
        return {line, what, kGenericSyntaxRemedy};
    return {line, what + u": "_s + kind->explanation, kind->remedy};
}

} // namespace clustd::yaml
