#pragma once

#include <QLatin1StringView>

#include <utility>

/// Field lists for serializing the cluster status. The status consists of structs called rows. Each
/// row lists its members once, in fields(). All serialization code uses that list (row_codec.h,
/// runner/packets.h). Thread: any.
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

/// Pairs one member of a status struct with its key in CBOR and JSON. The wire format has only
/// integers, so `--json` converts two units for users:
/// - `x_us` (microseconds) becomes `x_ms` (milliseconds).
/// - `x_ppm` (parts per million) becomes `x`, a fraction from 0 to 1.
template <typename Row, typename Value> struct Field
{
    constexpr Field(const char *name, Value Row::*which, Shown when = Shown::Always)
        : key(name)
        , member(which)
        , visibility(when)
    {
    }

    QLatin1StringView key;
    Value Row::*member;
    Shown visibility;
};

/// Builds the result of fields(): a function that passes all @p fields to its argument. A long
/// std::tuple would take a second to compile in every file that includes the status.
template <typename Row, typename... Value> constexpr auto fieldList(Field<Row, Value>... fields)
{
    return [fields...](const auto &visit) { return visit(fields...); };
}

/// Calls @p visit with each Field of @p Row, in declaration order.
template <typename Row, typename Visitor> void forEachField(const Visitor &visit)
{
    Row::fields()([&visit](const auto &...field) { (visit(field), ...); });
}

template <typename T>
concept IsRow = requires
{
    T::fields();
};

namespace detail {

template <typename Row, typename... Value>
constexpr bool fieldsCoverAllRowMembers(const Field<Row, Value> &.../*fields*/)
{
    // Detect a member that fields() omits, by trying to initialize Row with one value more than
    // fields() lists. That compiles only if Row has another member.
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
template <typename Row>
inline constexpr bool kFieldsCoverAllMembers = Row::fields()(
    [](const auto &...field) { return detail::fieldsCoverAllRowMembers(field...); });

} // namespace clustd::control
