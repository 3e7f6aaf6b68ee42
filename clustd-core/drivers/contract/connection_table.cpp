#include "drivers/contract/connection_table.h"

#include <QtEndian>

#include <utility>

namespace clustd::drivers {

namespace {
constexpr qsizetype kPageHeaderSize = 4;
}

std::vector<ConnectionTable::Page> ConnectionTable::pagesIn(const QByteArray &piece)
{
    std::vector<Page> pages;
    if (piece.size() > kPieceBytesMax)
        return {};
    for (QByteArrayView rest = piece; !rest.isEmpty();) {
        if (rest.size() < kPageHeaderSize)
            return {};
        const std::size_t index = qFromBigEndian<quint16>(rest.data());
        const qsizetype size = qFromBigEndian<quint16>(rest.data() + 2);
        rest = rest.sliced(kPageHeaderSize);
        if (index >= kPageCount || size > kPageBytesMax || size > rest.size())
            return {};
        pages.push_back({index, rest.first(size).toByteArray()});
        rest = rest.sliced(size);
    }
    return pages;
}

ConnectionTable::PageSet ConnectionTable::update(const std::vector<Page> &pages)
{
    PageSet changed;
    for (const Page &page : pages) {
        if (std::exchange(m_pages.at(page.index), page.content) != page.content)
            changed.set(page.index);
    }
    return changed;
}

ConnectionTable::PageSet ConnectionTable::nonEmptyPages() const
{
    PageSet pages;
    for (std::size_t index = 0; index < kPageCount; ++index)
        pages[index] = !m_pages[index].isEmpty();
    return pages;
}

QByteArray ConnectionTable::takePiece(Backlog &backlog) const
{
    QByteArray piece;
    for (; backlog.pages.any(); backlog.next = (backlog.next + 1) % kPageCount) {
        if (!backlog.pages[backlog.next])
            continue;
        const QByteArray &content = m_pages[backlog.next];
        if (piece.size() + kPageHeaderSize + content.size() > kPieceBytesMax)
            break;
        std::array<char, kPageHeaderSize> header{};
        qToBigEndian(quint16(backlog.next), header.data());
        qToBigEndian(quint16(content.size()), &header[2]);
        piece.append(header.data(), kPageHeaderSize).append(content);
        backlog.pages.reset(backlog.next);
    }
    return piece;
}

} // namespace clustd::drivers
