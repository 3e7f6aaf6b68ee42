#pragma once

#include "yaml/yaml_document.h"

#include <string_view>

namespace clustd::yaml {

/// What is wrong where the YAML reader gave up, in our words alone: its own text may quote the
/// file, and what stands there may be a secret. Thread: any.
/// @param said the reader's text, by which its kinds of fault are told apart; nothing of it is
/// shown
[[nodiscard]] YamlFault syntaxFault(int line, std::string_view parserMessage);

} // namespace clustd::yaml
