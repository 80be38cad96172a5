import { h } from '../dom.js';
import { count } from '../format.js';
import { button } from './basics.js';

/**
 * Creates a table with sorting and paging, so that the document stays small however many rows there are.
 *
 * @param columns `{ label, cell(row), sortBy(row), class }`
 * @return a view function of the rows and of what to show if there are none
 */
export function table(columns, pageSize = 50) {
  let page = 0;
  let sorted = null;
  let direction = 1;

  function sort(column) {
    direction = sorted === column ? -direction : column.class === 'number' ? -1 : 1;
    sorted = column;
    page = 0;
  }

  function compare(a, b) {
    const [x, y] = [sorted.sortBy(a) ?? -1, sorted.sortBy(b) ?? -1];
    return direction * (x < y ? -1 : x > y ? 1 : 0);
  }

  const header = (column) =>
    h(
      'th',
      {
        scope: 'col',
        class: column.class,
        'aria-sort': column === sorted && (direction > 0 ? 'ascending' : 'descending'),
      },
      column.sortBy ? button(column.label, () => sort(column)) : column.label,
    );

  return (rows, whenEmpty) => {
    if (rows.length === 0) return whenEmpty;
    const lastPage = Math.ceil(rows.length / pageSize) - 1;
    page = Math.min(page, lastPage);
    const shown = (sorted ? rows.toSorted(compare) : rows).slice(page * pageSize, (page + 1) * pageSize);
    return h(
      'div',
      null,
      h(
        'div.scroll',
        null,
        h(
          'table',
          null,
          h('thead', null, h('tr', null, columns.map(header))),
          h(
            'tbody',
            null,
            shown.map((row) =>
              h(
                'tr',
                null,
                columns.map((column) => h('td', { class: column.class }, column.cell(row))),
              ),
            ),
          ),
        ),
      ),
      lastPage > 0 &&
        h(
          'div.pager',
          null,
          h(
            'span',
            null,
            `${count(page * pageSize + 1)}–${count(page * pageSize + shown.length)} of ${count(rows.length)}`,
          ),
          button('Previous', () => page--, { disabled: page === 0 }),
          button('Next', () => page++, { disabled: page === lastPage }),
        ),
    );
  };
}

export const numberColumn = (label, value, format = count) => ({
  label,
  class: 'number',
  cell: (row) => format(value(row)),
  sortBy: value,
});
