/** Where a node serves HTTP, and who may use it. */
export interface HttpSettings {
  readonly port: number;
  /**
   * Whether the port is a default that no user chose. Then the node gives the port up to a process whose user
   * did choose it.
   */
  readonly isDefaultPort?: boolean;
  /** Address or name to listen on; 127.0.0.1 by default. */
  readonly host?: string;
  /**
   * Paths of the key and the certificate, PEM. The certificate file also has the certificate chain. If null
   * or left out, there is no TLS.
   */
  readonly tls?: { readonly cert: string; readonly key: string } | null;
  /**
   * Whether HTTP without TLS is allowed on an address that other machines can reach: behind a proxy, or in a
   * container.
   */
  readonly plain?: boolean;
  /** Origins of web pages that may send requests, like `https://example.org`; none by default. */
  readonly origins?: readonly string[];
  /** Path of the file in which `mokka-cluster token create` keeps tokens. The file may be missing. */
  readonly tokensFile?: string | null;
  /**
   * Path of a file with one token for all scopes. Only the demo cluster has it, and its first node creates
   * it.
   */
  readonly sharedTokenFile?: string | null;
  /** Addresses of the members' HTTP servers, by member number; null: not known. */
  readonly doors?: readonly (string | null)[];
}
