// Views describe elements with h(), and render() updates the document in place, which preserves focus and selection.
// Strings only ever become text nodes or attribute values, never markup.

const SVG = 'http://www.w3.org/2000/svg';
const mounted = new WeakMap();

/**
 * @param selector a tag with optional classes, such as 'td.number'
 * @param props attributes, `on...` handlers, a `style` object, and: `key`, a change of which replaces the element;
 *     `draw(element)`, for a widget that manages its own content; `dispose(element)`
 */
export function h(selector, props, ...children) {
  const [tag, ...classes] = selector.split('.');
  const className = [...classes, props?.class].filter(Boolean).join(' ');
  return { tag, props: { ...props, class: className || null }, children };
}

/** An absent child (null or false) keeps its position, so that its siblings are not replaced when it appears. */
export function render(parent, children) {
  const wanted = children.flat(Infinity);
  wanted.forEach((child, index) => {
    const isElement = child?.tag !== undefined;
    let node = parent.childNodes[index];
    const old = node && mounted.get(node);
    if (!node || (isElement ? old?.tag !== child.tag || old.props.key !== child.props.key : old)) {
      const created = isElement ? createElement(parent, child.tag) : document.createTextNode('');
      parent.insertBefore(created, node ?? null);
      if (node) remove(node);
      node = created;
    }
    if (isElement) {
      update(node, child);
    } else {
      const text = child === false ? '' : String(child ?? '');
      if (node.data !== text) node.data = text;
    }
  });
  while (parent.childNodes.length > wanted.length) remove(parent.lastChild);
}

function createElement(parent, tag) {
  return tag === 'svg' || parent.namespaceURI === SVG
    ? document.createElementNS(SVG, tag)
    : document.createElement(tag);
}

function update(element, { tag, props, children }) {
  const old = mounted.get(element)?.props ?? {};
  mounted.set(element, { tag, props });
  if (!props.draw) render(element, children);
  for (const name of Object.keys({ ...old, ...props })) {
    const value = props[name];
    if (value === old[name] || name === 'key' || name === 'draw' || name === 'dispose') continue;
    if (name.startsWith('on') || name === 'checked' || name === 'value') {
      if (element[name] !== value) element[name] = value ?? null;
    } else if (name === 'style') {
      element.style.cssText = '';
      Object.assign(element.style, value);
    } else if (value == null || value === false) {
      element.removeAttribute(name);
    } else {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  // After the whole update, so that the widget can measure its final size.
  if (props.draw) queueMicrotask(() => element.isConnected && props.draw(element));
}

function remove(node) {
  for (const element of [node, ...(node.querySelectorAll?.('*') ?? [])]) mounted.get(element)?.props.dispose?.(element);
  node.remove();
}

let redrawAll = () => {};
let isScheduled = false;

export function mount(root, view) {
  redrawAll = () => render(root, [view()]);
  redraw();
}

export function redraw() {
  if (isScheduled) return;
  isScheduled = true;
  queueMicrotask(() => {
    isScheduled = false;
    redrawAll();
  });
}
