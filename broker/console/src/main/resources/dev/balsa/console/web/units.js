// Converts the values of options to and from text with units. The conversions are exact, also beyond 2^53.

const MAX_INT64 = '9223372036854775807';
const UNLIMITED = 'unlimited';
const DURATION = {
  shown: { d: 86_400_000n, h: 3_600_000n, min: 60_000n, s: 1_000n, ms: 1n },
  accepted: { m: 60_000n },
  examples: '30 s, 15 min, 12 h or 7 d',
};
const SIZE = {
  shown: {
    ...{ TiB: 1n << 40n, TB: 10n ** 12n, GiB: 1n << 30n, GB: 10n ** 9n },
    ...{ MiB: 1n << 20n, MB: 10n ** 6n, KiB: 1n << 10n, kB: 1_000n, B: 1n },
  },
  examples: '512 KiB, 100 MB or 2 GiB',
};

const dimension = (option) => (option.endsWith('.ms') ? DURATION : option.endsWith('.bytes') ? SIZE : null);
const unlimitedValue = (option) => (/^(local\.)?retention\./.test(option) ? '-1' : MAX_INT64);

/** Uses the largest unit that divides the value, so that `parseOption` restores it. */
export function formatOption(option, value) {
  if (!dimension(option)) return value;
  if (value === unlimitedValue(option)) return UNLIMITED;
  if (!/^[1-9]\d*$/.test(value)) return value;
  const [unit, size] = Object.entries(dimension(option).shown).find(([, size]) => BigInt(value) % size === 0n);
  return `${BigInt(value) / size} ${unit}`;
}

/** A number without a unit is in milliseconds or bytes. Throws if a duration or size is malformed. */
export function parseOption(option, input) {
  const text = input.trim();
  if (!dimension(option) || /^-?\d+$/.test(text)) return text;
  if (text.toLowerCase() === UNLIMITED) return unlimitedValue(option);
  const { shown, accepted, examples } = dimension(option);
  const [, whole, fraction = '', unit] = text.match(/^(\d+)(?:\.(\d+))?\s*([a-z]+)$/i) ?? [];
  // Durations are case-sensitive, because 1M may be meant as a month.
  const fold = (name) => (dimension(option) === SIZE ? name?.toLowerCase() : name);
  const size = Object.entries({ ...shown, ...accepted }).find(([name]) => fold(name) === fold(unit))?.[1];
  if (!size) throw new Error(`the option \`${option}\` needs a value such as ${examples}`);
  return String((BigInt(whole + fraction) * size) / 10n ** BigInt(fraction.length));
}
