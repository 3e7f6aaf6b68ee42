#pragma once

#include "util/error.h"

#include <expected>

namespace clustd {

/// A value, or why there is none.
template <typename T> class [[nodiscard]] Result : public std::expected<T, Error>
{
public:
    using std::expected<T, Error>::expected;
};

/// `return fail(ErrorCode::Config, u"server.bind_port"_s, u"70000 is no port"_s, u"use 1 ...
/// 65535"_s);`
[[nodiscard]] inline std::unexpected<Error> fail(
    ErrorCode code, QString where, QString what, QString remedy = {})
{
    return std::unexpected<Error>(
        Error{code, std::move(where), std::move(what), std::move(remedy)});
}

[[nodiscard]] inline std::unexpected<Error> fail(Error error)
{
    return std::unexpected<Error>(std::move(error));
}

} // namespace clustd
