#pragma once

#include "yaml/yaml_document.h"

#include <string_view>

namespace clustd::yaml {

/// Describes a YAML syntax error without using the parser's message, which may quote a secret from
/// the file. Thread: any.
/// @param parserMessage used only to classify the error, and never shown
[[nodiscard]] YamlFault syntaxFault(int line, std::string_view parserMessage);

} // namespace clustd::yaml
