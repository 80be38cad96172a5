/** Returns the known name that an unknown one misspells, extends or abbreviates, if any. */
export function suggest(unknown: string, known: readonly string[]): string | undefined {
  const normalize = (name: string) => name.toLowerCase().replace(/[._-]/g, '');
  const given = normalize(unknown);
  const candidates = known.flatMap((name) => {
    const wanted = normalize(name);
    const edits = editDistance(given, wanted);
    const overlaps = given.length >= 3 && (given.includes(wanted) || wanted.includes(given));
    return overlaps || edits <= Math.ceil(wanted.length / 3) ? { name, edits } : [];
  });
  return candidates.sort((a, b) => a.edits - b.edits)[0]?.name;
}

/** The Levenshtein distance. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 0; i < from.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < to.length; j++) {
      next.push(Math.min(next[j]! + 1, row[j + 1]! + 1, row[j]! + (from[i] === to[j] ? 0 : 1)));
    }
    row = next;
  }
  return row[to.length]!;
}
