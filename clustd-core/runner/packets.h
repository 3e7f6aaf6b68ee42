#pragma once

#include "runner/messages.h"

#include <QDataStream>
#include <QIODevice>
#include <QMap>

#include <array>
#include <cstdint>
#include <utility>

/// Bytes of a message: its place in each variant, then its fields, by QDataStream. Reading never
/// fails harder than with nothing.
///
/// A row (control::IsRow) begins with its length, so a release can append a field to it without a
/// new kProtocolVersion. Everything else must match exactly. The daemon's commands, which the
/// runner reads as root, contain no rows.
namespace clustd::runner {

namespace detail {

template <typename T> void put(QDataStream &out, const T &value);
template <typename T> void take(QDataStream &in, T &value);

template <typename T> struct IsList : std::false_type
{
};
template <typename T> struct IsList<std::vector<T>> : std::true_type
{
};
template <typename T> struct IsList<QList<T>> : std::true_type
{
};
template <typename T> struct IsTextMap : std::false_type
{
};
template <typename T> struct IsTextMap<std::map<QString, T>> : std::true_type
{
};
template <typename T> struct IsOptional : std::false_type
{
};
template <typename T> struct IsOptional<std::optional<T>> : std::true_type
{
};
template <typename T> struct IsVariant : std::false_type
{
};
template <typename... T> struct IsVariant<std::variant<T...>> : std::true_type
{
};

/// Qt would make room for as many as the bytes say that there are.
inline constexpr quint32 kElementsMax = 10'000;

template <typename Row> void putRow(QDataStream &out, const Row &row)
{
    QByteArray bytes;
    QDataStream fields(&bytes, QIODevice::WriteOnly);
    control::forEachField<Row>([&](const auto &field) { put(fields, row.*field.member); });
    out << quint32(bytes.size());
    out.writeRawData(bytes.constData(), int(bytes.size()));
}

/// Skips the fields that a later release has appended. The fields that an earlier release lacks
/// keep their values. A row that ends inside a known field is corrupt.
template <typename Row> void takeRow(QDataStream &in, Row &row)
{
    quint32 size = 0;
    in >> size;
    if (size > in.device()->bytesAvailable()) {
        in.setStatus(QDataStream::ReadPastEnd);
        return;
    }
    QDataStream fields(in.device()->read(size));
    control::forEachField<Row>([&](const auto &field) {
        if (!fields.atEnd())
            take(fields, row.*field.member);
    });
    if (fields.status() != QDataStream::Ok)
        in.setStatus(QDataStream::ReadCorruptData);
}

template <typename T> void put(QDataStream &out, const T &value)
{
    if constexpr (std::is_same_v<T, bool>)
        out << value;
    else if constexpr (std::is_enum_v<T> || std::is_integral_v<T>)
        out << static_cast<qint64>(value);
    else if constexpr (std::is_same_v<T, std::string>)
        out << QByteArray::fromStdString(value);
    else if constexpr (std::is_same_v<T, Duration>)
        out << qint64(value.count());
    else if constexpr (std::is_same_v<T, Instant>)
        out << qint64(value.time_since_epoch().count());
    else if constexpr (IsOptional<T>::value) {
        out << value.has_value();
        if (value)
            put(out, *value);
    } else if constexpr (requires { value.value(); })
        put(out, value.value()); // StrongId
    else if constexpr (control::IsRow<T>)
        putRow(out, value);
    else if constexpr (requires(T copy) { copy.fields(); })
        std::apply([&out](const auto &...field) { (put(out, field), ...); }, T(value).fields());
    else if constexpr (IsTextMap<T>::value) {
        out << quint32(value.size());
        for (const auto &[key, one] : value) {
            out << key;
            put(out, one);
        }
    } else if constexpr (IsList<T>::value) {
        out << quint32(value.size());
        for (const auto &one : value)
            put(out, one);
    } else
        out << value;
}

template <typename T> void take(QDataStream &in, T &value)
{
    if constexpr (std::is_same_v<T, bool>)
        in >> value;
    else if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
        qint64 number = 0;
        in >> number;
        value = static_cast<T>(number);
    } else if constexpr (std::is_same_v<T, std::string>) {
        QByteArray text;
        in >> text;
        value = text.toStdString();
    } else if constexpr (std::is_same_v<T, Duration>) {
        qint64 number = 0;
        in >> number;
        value = Duration(number);
    } else if constexpr (std::is_same_v<T, Instant>) {
        qint64 number = 0;
        in >> number;
        value = Instant(Duration(number));
    } else if constexpr (IsOptional<T>::value) {
        bool isThere = false;
        in >> isThere;
        value.reset();
        if (isThere)
            take(in, value.emplace());
    } else if constexpr (requires { value.value(); }) {
        std::decay_t<decltype(value.value())> inner{};
        take(in, inner);
        value = T(std::move(inner));
    } else if constexpr (control::IsRow<T>) {
        takeRow(in, value);
    } else if constexpr (requires { value.fields(); }) {
        std::apply([&in](auto &...field) { (take(in, field), ...); }, value.fields());
    } else if constexpr (IsTextMap<T>::value) {
        quint32 size = 0;
        for (in >> size; size > 0 && in.status() == QDataStream::Ok; --size) {
            QString key;
            in >> key;
            take(in, value[key]);
        }
    } else if constexpr (IsList<T>::value) {
        quint32 size = 0;
        in >> size;
        if (size > kElementsMax) {
            in.setStatus(QDataStream::ReadCorruptData);
            return;
        }
        value.resize(size);
        for (auto &one : value)
            take(in, one);
    } else
        in >> value;
}

template <typename Message> void putMessage(QDataStream &out, Message &message)
{
    if constexpr (IsVariant<Message>::value) {
        out << quint8(message.index());
        std::visit([&out](auto &one) { putMessage(out, one); }, message);
    } else {
        std::apply([&out](const auto &...field) { (put(out, field), ...); }, message.fields());
    }
}

template <typename Message> void takeMessage(QDataStream &in, Message &message);

template <typename Message, std::size_t kIndex> void takeOne(QDataStream &in, Message &message)
{
    takeMessage(in, message.template emplace<kIndex>());
}

template <typename Message> void takeMessage(QDataStream &in, Message &message)
{
    if constexpr (IsVariant<Message>::value) {
        using Reader = void (*)(QDataStream &, Message &);
        constexpr auto kReaders = []<std::size_t... index>(std::index_sequence<index...>)
        {
            return std::array<Reader, sizeof...(index)>{&takeOne<Message, index>...};
        }
        (std::make_index_sequence<std::variant_size_v<Message>>());
        quint8 kind = 0;
        in >> kind;
        if (kind < kReaders.size())
            kReaders[kind](in, message);
        else
            in.setStatus(QDataStream::ReadCorruptData);
    } else {
        std::apply([&in](auto &...field) { (take(in, field), ...); }, message.fields());
    }
}

} // namespace detail

template <typename Message> [[nodiscard]] QByteArray pack(Message message)
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    detail::putMessage(out, message);
    return bytes;
}

/// Nothing for bytes that are no whole message of the kind.
template <typename Message> [[nodiscard]] std::optional<Message> unpack(const QByteArray &bytes)
{
    QDataStream in(bytes);
    std::optional<Message> message(std::in_place);
    detail::takeMessage(in, *message);
    if (in.status() != QDataStream::Ok || !in.atEnd())
        message.reset();
    return message;
}

// These functions take seconds to compile, so only packets.cpp instantiates them.
extern template QByteArray pack(FromDaemon message);
extern template QByteArray pack(FromRunner message);
extern template std::optional<FromDaemon> unpack(const QByteArray &bytes);
extern template std::optional<FromRunner> unpack(const QByteArray &bytes);

} // namespace clustd::runner
