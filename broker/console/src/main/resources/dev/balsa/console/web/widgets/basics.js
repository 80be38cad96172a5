import { h, redraw } from '../dom.js';
import { capitalize, clock, partitionName, unprefixed, words } from '../format.js';

const TONES = {
  HEALTHY: 'good',
  STABLE: 'good',
  COMPLETE_COMMIT: 'good',
  COMPLETE: 'good',
  COPYING: 'good',
  ONGOING: 'info',
  RUNNING: 'info',
  RECONCILING: 'warn',
  PREPARE_COMMIT: 'warn',
  PREPARE_ABORT: 'warn',
  UNDER_REPLICATED: 'warn',
  DRAINED: 'warn',
  DECOMMISSIONING: 'warn',
  PARTIAL: 'warn',
  WAITING: 'warn',
  NOT_RUNNING: 'warn',
  INCOMPLETE: 'warn',
  SOURCE_WRITTEN: 'warn',
  STOPPED: 'bad',
  DIVERGED: 'bad',
  LEADERLESS: 'bad',
  FAILED: 'bad',
};

export const href = (page, parameters) => `#/${page}${parameters ? `?${new URLSearchParams(parameters)}` : ''}`;
export const link = (text, page, parameters) => h('a', { href: href(page, parameters) }, text);
export const brokerLink = (id) => link(`Broker ${id}`, 'broker', { id });
export const partitionLink = (target) =>
  link(partitionName(target), 'topic', { name: target.topic, partition: target.partition ?? 0 });

export const badge = (text, tone) => h('span.badge', { class: tone }, text);
export const stateBadge = (state) => badge(words(state), TONES[unprefixed(state)] ?? 'neutral');
export const muted = (...content) => h('span.muted', null, content);

/** Shows the parts of a broker's message that are in backquotes as code. */
export const prose = (text) =>
  capitalize(text)
    .split('`')
    .map((part, i) => (i % 2 ? h('code', null, part) : part));

export const notice = (tone, text) =>
  h('p.notice', { class: tone, role: tone === 'bad' ? 'alert' : 'status' }, prose(text));

export const empty = (title, hint) => h('div.empty', null, h('strong', null, title), hint && h('p', null, prose(hint)));

export const spinner = (text = 'Loading') => h('div.empty', { role: 'status' }, h('span.spinner'), h('p', null, text));

export const failure = (error, retry) =>
  h(
    'div.empty.failure',
    { role: 'alert' },
    h('strong', null, error.reason?.startsWith('UNKNOWN_') ? 'Not found' : 'Could not load this'),
    h('p', null, prose(error.message)),
    button('Try again', retry),
  );

/** Shows a polled resource, or its loading or error state. Data that could not be refreshed is marked as old. */
export function loaded(resource, view) {
  if (resource.data === undefined || resource.error?.reason?.startsWith('UNKNOWN_')) {
    return resource.error ? failure(resource.error, resource.refresh) : spinner();
  }
  // The page as a whole reports an unreachable broker.
  const isOld = resource.error && resource.error.reason !== 'UNREACHABLE';
  return h(
    'div.stack',
    null,
    isOld && notice('warn', `As of ${clock(resource.loadedAt)}. The last refresh failed: ${resource.error.message}`),
    view(resource.data),
  );
}

/** The outcome of an `action`. */
export const outcome = ({ error, message }) =>
  error ? notice('bad', error.message) : message && notice('good', message);

export const heading = (title, { parent, detail } = {}, ...controls) =>
  h(
    'header.heading',
    null,
    h('div', null, h('h1', null, parent && h('span.parent', null, parent), title), detail && h('p', null, detail)),
    h('div.controls', null, controls),
  );

export const card = (title, controls, ...content) =>
  h(
    'section.card',
    { 'aria-label': title },
    h('header', null, h('h2', null, title), h('div.controls', null, controls)),
    content,
  );

/** @param items `[label, value, detail, tone]` */
export const figures = (items) =>
  h(
    'dl.figures',
    null,
    items.map(([label, value, detail, tone]) =>
      h('div', null, h('dt', null, label), h('dd', { class: tone }, value), detail && h('dd.detail', null, detail)),
    ),
  );

const thenRedraw = (handler) => (event) => {
  handler(event);
  redraw();
};

export const button = (label, onClick, props) =>
  h('button', { type: 'button', onclick: thenRedraw(onClick), ...props }, label);

/** @param options `[value, label]` */
export const segments = (label, options, selected, onSelect) =>
  h(
    'div.segments',
    { role: 'group', 'aria-label': label },
    options.map(([value, text]) => button(text, () => onSelect(value), { 'aria-pressed': String(value === selected) })),
  );

export const select = (label, options, selected, onSelect) =>
  h(
    'select',
    { 'aria-label': label, value: String(selected), onchange: thenRedraw((event) => onSelect(event.target.value)) },
    options.map(([value, text]) => h('option', { value: String(value) }, text)),
  );

/** An input that is bound to `state[name]`. */
export const input = (state, name, { tag = 'input', onChange, ...props } = {}) => {
  const property = props.type === 'checkbox' ? 'checked' : 'value';
  const oninput = thenRedraw((event) => {
    state[name] = event.target[property];
    onChange?.();
  });
  return h(tag, { spellcheck: 'false', autocomplete: 'off', ...props, [property]: state[name], oninput });
};

export const checkbox = (label, state, name, onChange) =>
  h('label.checkbox', null, input(state, name, { type: 'checkbox', onChange }), label);

export const field = (label, control, className) =>
  h('label.field', { class: className }, h('span', null, label), control);

/** A labelled selection that is bound to `state[name]`. */
export const choice = (label, state, name, options, onChange) =>
  field(
    label,
    select(label, options, state[name], (value) => {
      state[name] = value;
      onChange?.();
    }),
  );

export const search = (label, state, onChange) =>
  input(state, 'filter', { type: 'search', placeholder: label, 'aria-label': label, onChange });

export const matches = (name, { filter }) => name.toLowerCase().includes(filter.trim().toLowerCase());

export function form(className, onSubmit, ...content) {
  const onsubmit = thenRedraw((event) => {
    event.preventDefault();
    onSubmit();
  });
  return h('form', { class: className, onsubmit }, content);
}
