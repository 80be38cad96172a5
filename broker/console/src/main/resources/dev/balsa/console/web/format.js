// Null and negative numbers are unknown values.
export const UNKNOWN = '–';

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const known = (format) => (value) => (value == null || value < 0 ? UNKNOWN : format(value));
const digits = (value) => String(Number(value.toFixed(value < 100 ? 1 : 0)));
const pad = (value, length = 2) => String(value).padStart(length, '0');

export const count = known(whole.format);
export const compact = known((value) => (value < 1_000 ? digits(value) : short.format(value)));
export const plural = (number, noun, nouns = `${noun}s`) => `${count(number)} ${number === 1 ? noun : nouns}`;

export const bytes = known((value) => {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, value)) / 3));
  return `${digits(value / 1_000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
});
export const byteRate = known((value) => `${bytes(value)}/s`);

export const duration = known((ms) => {
  const units = [
    [86_400_000, 'd'],
    [3_600_000, 'h'],
    [60_000, 'min'],
    [1_000, 's'],
  ];
  const [unitMs, name] = units.find(([size]) => ms >= size) ?? [1, 'ms'];
  return `${digits(ms / unitMs)} ${name}`;
});

/** The local time of day. */
export function clock(ms) {
  const date = new Date(ms);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => pad(part)).join(':');
}

/** The local date and time. A timestamp beyond the range of Date stays a number. */
export const dateTime = known((ms) => {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return String(ms);
  const day = `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}`;
  return `${day} ${clock(ms)}.${pad(date.getMilliseconds(), 3)}`;
});

/** The value of a datetime-local input. */
export const inputTime = (ms) => dateTime(ms).slice(0, 19).replace(' ', 'T');

export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Removes the name of its type from an enum constant. */
export const unprefixed = (name) => name.replace(/^[A-Z_]+_(STATE|CAUSE)_/, '');

/** Turns an enum constant into words. */
export const words = (name) =>
  capitalize(unprefixed(name).toLowerCase().replaceAll('_', ' ').replace('under ', 'under-'));

export const partitionName = ({ topic, partition = 0 }) => `${topic}-${partition}`;
