#pragma once

#include <QByteArray>

#include <array>
#include <bitset>
#include <vector>

namespace clustd::drivers {

/// The list of the clients' connections, in the form in which it travels from the master's runner
/// to the runner of a successor.
///
/// The list is divided into pages, whose content only the vip driver interprets. A *piece* carries
/// some whole pages, each as a 16-bit index, a 16-bit length and the content. A piece replaces
/// these pages, so a receiver that has missed changes only needs every page once more.
class ConnectionTable
{
public:
    static constexpr std::size_t kPageCount = 4096;
    static constexpr qsizetype kPageBytesMax = 2048;
    static constexpr qsizetype kPieceBytesMax = 8192;

    using PageSet = std::bitset<kPageCount>;
    struct Page
    {
        std::size_t index = 0;
        QByteArray content;
    };
    /// The pages that one receiver still needs.
    struct Backlog
    {
        PageSet pages;
        std::size_t next = 0; ///< Pages take turns, so that constant changes starve none.
    };

    /// Returns no page if @p piece is malformed or exceeds a limit.
    [[nodiscard]] static std::vector<Page> pagesIn(const QByteArray &piece);

    /// Stores @p pages, and returns those that have changed.
    PageSet update(const std::vector<Page> &pages);
    [[nodiscard]] PageSet nonEmptyPages() const;
    /// Removes as many pages from @p backlog as fit into one piece, and returns that piece.
    [[nodiscard]] QByteArray takePiece(Backlog &backlog) const;

private:
    std::array<QByteArray, kPageCount> m_pages;
};

} // namespace clustd::drivers
