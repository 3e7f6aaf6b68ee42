#pragma once

#include <QLatin1StringView>

#include <tuple>
#include <utility>

/// Describes the fields of status rows. Each row lists its members once, in fields(), and all
/// serialization code uses that list (row_codec.h, runner/packets.h). Thread: any.
namespace clustd::control {

/// Controls when a field is included in CBOR and JSON output.
enum class Shown {
    Always,
    IfSet, ///< Omitted while the field has its default value.
    NullIfEmpty, ///< Always included. An empty string becomes null in `--json`.
    /// Sent in CBOR to peers and clients, unless the field has its default value. Never included in
    /// `--json`.
    ToMachines,
    Here ///< Local to this machine: never included in CBOR or JSON.
};

/// Pairs one member of a status struct (a row) with its key in CBOR and JSON. The wire format has
/// no floats, so `--json` converts two units: a key ending in `_us` becomes `_ms`, and a key ending
/// in `_ppm` loses the suffix and becomes a fraction from 0 to 1.
template <typename Row, typename Value> struct Field
{
    constexpr Field(const char *name, Value Row::*which, Shown when = Shown::Always)
        : key(name)
        , member(which)
        , shown(when)
    {
    }

    QLatin1StringView key;
    Value Row::*member;
    Shown shown;
};

template <typename T>
concept IsRow = requires
{
    T::fields();
};

namespace detail {

template <typename Row, typename... Value>
consteval bool areAll(const std::tuple<Field<Row, Value>...> & /*fields*/)
{
    // The list is complete if Row can be initialized with one value per field, but not with more.
    return requires
    {
        Row{std::declval<Value>()...};
    }
    &&!requires
    {
        Row{std::declval<Value>()..., {}};
    };
}

} // namespace detail

/// True if the fields() of @p Row list all of its members, in declaration order.
template <typename Row> inline constexpr bool kNamesAllMembers = detail::areAll(Row::fields());

} // namespace clustd::control
