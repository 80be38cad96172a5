/** A password may hold any character, so this reaches to the last @ unless the URL starts with a valid host. */
const USER_INFO =
  /:\/\/(?!\[[\w:.%]+\]|[\w.-]*(?:[/?#,]|:\d+[/?#,](?!(?:(?!:\/\/)[^\s@])*@)|(?::\d+)?[:;)]?(?:[\s'"]|$))).*@/g;
const QUERY = /(:\/\/[^\s?#]*[?#])(?!as-of=[\w:.+-]*(?![\w:.+&#-]))\S*[^\s'",;:)]/g;

/** Hides the user information and the query of every URL in a text. */
export function redact(text: string): string {
  return text.replace(USER_INFO, '://***@').replace(QUERY, '$1***');
}

/** Rejects a URL, whose credentials or scheme the client would not apply. */
export function checkAddresses(addresses: readonly string[]): void {
  if (addresses.some((address) => /[@?#]/.test(address))) {
    throw new RangeError('bootstrapServers must not hold credentials. Use host:port, and the option security.');
  }
  if (addresses.some((address) => address.includes('/'))) {
    throw new RangeError(
      'bootstrapServers takes host:port. Remove the scheme, and turn on TLS with the option security.',
    );
  }
}
