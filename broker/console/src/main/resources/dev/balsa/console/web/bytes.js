// Shows and parses record fields.

/** Control characters other than tab and line breaks mean that the bytes are not meant as text. */
const BINARY = /[\0-\x08\x0b\x0c\x0e-\x1a\x1c-\x1f]/;
/** These would be invisible, or reorder the text around them. */
const HIDDEN = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;
const MAX_INDENT = 20;

export const ENCODINGS = [
  ['text', 'Text (UTF-8)'],
  ['hex', 'Hex'],
  ['base64', 'Base64'],
];

export const fromBase64 = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
const hexOf = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');

export const reveal = (text) =>
  text.replace(HIDDEN, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Takes the first `bytes` of a field. Returns `{ size, bytes, isTruncated, text }`; `text` is null for binary data. */
export function decode(bytes, size) {
  const isTruncated = bytes.length < size;
  let text;
  try {
    // A prefix may end inside a character, which `stream` tolerates.
    text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isTruncated });
  } catch {
    text = null;
  }
  return { size, bytes, isTruncated, text: text === null || BINARY.test(text) ? null : text };
}

export const preview = ({ bytes, text, isTruncated }) =>
  (text === null ? hexOf(bytes) : reveal(text)) + (isTruncated ? '…' : '');

export const asText = ({ bytes }) => reveal(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));

export function asHexDump({ bytes }) {
  const lines = [];
  for (let start = 0; start < bytes.length; start += 16) {
    const line = bytes.subarray(start, start + 16);
    const characters = String.fromCharCode(...line).replace(/[^ -~]/g, '.');
    lines.push(`${start.toString(16).padStart(8, '0')}  ${hexOf(line).padEnd(47)}  ${characters}`);
  }
  return lines.join('\n');
}

/** Indents the original tokens, since parsing would round large numbers. Returns null unless it is an object or array. */
export function asJson({ text, isTruncated }) {
  if (text === null || isTruncated || !/^\s*[{[]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = () => '\n' + '  '.repeat(Math.min(depth, MAX_INDENT));
  const tokens = text.match(JSON_TOKEN).map((token) => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') {
      depth--;
      return newLine() + token;
    }
    return ['{', '[', ','].includes(token) ? token + newLine() : token === ':' ? ': ' : token;
  });
  return reveal(tokens.join(''));
}

/** Converts input in the encoding 'text', 'hex' or 'base64' to Base64. */
export function encode(input, encoding, name) {
  const compact = input.replace(/\s/g, '');
  let bytes;
  if (encoding === 'text') {
    bytes = new TextEncoder().encode(input);
  } else if (encoding === 'hex') {
    if (compact.length % 2 || /[^0-9a-f]/i.test(compact)) throw new Error(`the ${name} must be pairs of hex digits`);
    bytes = (compact.match(/../g) ?? []).map((pair) => parseInt(pair, 16));
  } else {
    try {
      bytes = fromBase64(compact);
    } catch {
      throw new Error(`the ${name} is not valid Base64`);
    }
  }
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}
