// Places the tiles of the replica map. A layout is `{ pitch, height, tiles, labels }` in CSS pixels, with one tile
// `{ x, y }` per partition in the order of the topics.

const MAX_PITCH = 20;
const MIN_PITCH = 10;
const PREFERRED_HEIGHT = 220;
const LABEL_HEIGHT = 16;
const CHARACTER_WIDTH = 6.5;
const MAX_LABEL_WIDTH = 110;
const GAP = { x: 12, y: 5 };

/** Uses the largest tiles that fit into the preferred height. */
export function mapLayout(topics, width) {
  for (let pitch = MAX_PITCH; ; pitch--) {
    const layout = blocks(topics, width, pitch);
    if (layout.height <= PREFERRED_HEIGHT || pitch === MIN_PITCH) return layout;
  }
}

function blocks(topics, width, pitch) {
  const layout = { pitch, height: 0, tiles: [], labels: [] };
  const columns = Math.max(1, Math.floor(width / pitch));
  let [x, y] = [0, 0];
  for (const { name, partitions } of topics) {
    const labelWidth = Math.min(MAX_LABEL_WIDTH, Math.ceil((name.length + 1) * CHARACTER_WIDTH));
    const blockWidth = Math.max(labelWidth, Math.min(columns, partitions.length) * pitch);
    if (x > 0 && x + blockWidth > width) [x, y] = [0, layout.height + GAP.y];
    layout.labels.push({ name, x, y, width: blockWidth });
    for (let i = 0; i < partitions.length; i++) {
      layout.tiles.push({ x: x + (i % columns) * pitch, y: y + LABEL_HEIGHT + Math.floor(i / columns) * pitch });
    }
    layout.height = Math.max(layout.height, layout.tiles.at(-1).y + pitch);
    x += blockWidth + GAP.x;
  }
  return layout;
}
