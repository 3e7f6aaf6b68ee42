#pragma once

#include "control/map_reader.h"
#include "control/row_fields.h"
#include "util/enum_names.h"

#include <QCborArray>
#include <QCborMap>
#include <QJsonArray>
#include <QJsonObject>

#include <map>
#include <optional>
#include <type_traits>
#include <vector>

/// Serializes and parses the structs that make up the status (rows), using the member list in each
/// struct's fields(). CBOR is for peers and clients, and JSON is for users. Thread: any.
namespace clustd::control {

namespace detail {

using namespace Qt::Literals::StringLiterals;

template <typename T> inline constexpr bool kIsOptional = false;
template <typename T> inline constexpr bool kIsOptional<std::optional<T>> = true;
template <typename T> inline constexpr bool kIsVector = false;
template <typename T> inline constexpr bool kIsVector<std::vector<T>> = true;
template <typename T> inline constexpr bool kIsMap = false;
template <typename T> inline constexpr bool kIsMap<std::map<QString, T>> = true;
template <typename T>
inline constexpr bool kIsNumber = std::is_integral_v<T> && !std::is_same_v<T, bool>;

struct CborFormat
{
    using Map = QCborMap;
    using Array = QCborArray;
    using Value = QCborValue;
};

struct JsonFormat
{
    using Map = QJsonObject;
    using Array = QJsonArray;
    using Value = QJsonValue;
};

template <typename Format, typename Row> typename Format::Map encodeRow(const Row &row);

template <typename Format, typename T> typename Format::Value encodeValue(const T &value)
{
    if constexpr (IsRow<T>) {
        return encodeRow<Format>(value);
    } else if constexpr (kIsOptional<T>) {
        return value ? encodeValue<Format>(*value) : typename Format::Value(Format::Value::Null);
    } else if constexpr (kIsVector<T>) {
        typename Format::Array array;
        for (const auto &one : value)
            array.append(encodeValue<Format>(one));
        return array;
    } else if constexpr (kIsMap<T>) {
        typename Format::Map map;
        for (const auto &[key, one] : value)
            map.insert(key, encodeValue<Format>(one));
        return map;
    } else if constexpr (std::is_same_v<T, QStringList>) {
        return Format::Array::fromStringList(value);
    } else if constexpr (kIsNumber<T>) {
        return qint64(value);
    } else if constexpr (std::is_enum_v<T>) {
        return nameOfValue(value);
    } else {
        return value;
    }
}

template <typename Format, typename Row> typename Format::Map encodeRow(const Row &row)
{
    constexpr bool kIsJson = std::is_same_v<Format, JsonFormat>;
    typename Format::Map map;
    const auto add = [&map, &row]<typename T>(const Field<Row, T> &field) {
        const T &value = row.*field.member;
        const bool isIncluded = field.visibility != Shown::Here
            && !(kIsJson && field.visibility == Shown::ToMachines);
        const bool isOptional
            = field.visibility == Shown::IfSet || field.visibility == Shown::ToMachines;
        if (!isIncluded || (isOptional && value == Row().*field.member))
            return;
        QString key = field.key;
        typename Format::Value shown = encodeValue<Format>(value);
        if constexpr (kIsJson && kIsNumber<T>) {
            if (key.endsWith(u"_us")) {
                key.replace(key.size() - 2, 1, u'm');
                shown = static_cast<double>(value) / 1000.0;
            } else if (key.endsWith(u"_ppm")) {
                key.chop(4);
                shown = static_cast<double>(value) / 1'000'000.0;
            }
        } else if constexpr (kIsJson && std::is_same_v<T, QString>) {
            if (field.visibility == Shown::NullIfEmpty && value.isEmpty())
                shown = {};
        }
        map.insert(key, shown);
    };
    forEachField<Row>(add);
    return map;
}

template <typename Row> void readRow(MapReader &reader, Row &row);

/// Reads the map entry with the given key into @p value. If the entry has the wrong type, the value
/// keeps its default and the reader records the error.
template <typename T> void readValue(MapReader &reader, const QString &key, T &value)
{
    if (!reader.has(key))
        return;
    if constexpr (IsRow<T>) {
        const QCborMap map = reader.map(key);
        MapReader inner(map, reader.where(key) + u'.');
        readRow(inner, value);
        reader.absorb(inner);
    } else if constexpr (kIsOptional<T>) {
        value.reset();
        if (!reader.isNull(key))
            readValue(reader, key, value.emplace());
    } else if constexpr (kIsVector<T>) {
        const QList<QCborMap> maps = reader.maps(key);
        for (const QCborMap &map : maps) {
            MapReader inner(map, u"%1[%2]."_s.arg(reader.where(key)).arg(value.size()));
            readRow(inner, value.emplace_back());
            reader.absorb(inner);
        }
    } else if constexpr (std::is_same_v<T, std::map<QString, QString>>) {
        const QCborMap map = reader.map(key);
        for (auto it = map.begin(); it != map.end(); ++it)
            value[it.key().toString()] = it.value().toString();
    } else if constexpr (kIsMap<T>) {
        const QCborMap map = reader.map(key);
        MapReader inner(map, reader.where(key) + u'.');
        for (auto it = map.begin(); it != map.end(); ++it)
            readValue(inner, it.key().toString(), value[it.key().toString()]);
        reader.absorb(inner);
    } else if constexpr (std::is_same_v<T, QStringList>) {
        value = reader.texts(key);
    } else if constexpr (std::is_same_v<T, bool>) {
        value = reader.boolean(key, value);
    } else if constexpr (std::is_enum_v<T>) { // A later release may have more values.
        value = valueNamed<T>(reader.text(key)).value_or(value);
    } else if constexpr (std::is_same_v<T, int>) {
        value = static_cast<int>(reader.integer(key, value, 0, 1'000'000));
    } else if constexpr (std::is_unsigned_v<T>) {
        value = reader.unsignedInteger(key);
    } else if constexpr (kIsNumber<T>) {
        value = reader.integer(key, value);
    } else {
        value = reader.text(key);
    }
}

template <typename Row> void readRow(MapReader &reader, Row &row)
{
    forEachField<Row>([&](const auto &field) { readValue(reader, field.key, row.*field.member); });
}

} // namespace detail

template <IsRow Row> [[nodiscard]] QCborMap cborOf(const Row &row)
{
    return detail::encodeRow<detail::CborFormat>(row);
}

template <IsRow Row> [[nodiscard]] QJsonObject jsonOf(const Row &row)
{
    return detail::encodeRow<detail::JsonFormat>(row);
}

/// Reads a row leniently: fields that are missing or have the wrong type keep their defaults.
template <IsRow Row> [[nodiscard]] Row fromCbor(const QCborMap &map)
{
    Row row;
    MapReader reader(map);
    detail::readRow(reader, row);
    return row;
}

} // namespace clustd::control
