# cert-manager's CSI driver makes each pod's key on its node, and renews the certificate. No secret holds a replica's key.
# The issuer must be this cluster's own authority, and "book" is the release's name.
tls:
  volume:
    csi:
      driver: csi.cert-manager.io
      readOnly: true
      volumeAttributes:
        csi.cert-manager.io/issuer-name: book
        csi.cert-manager.io/uri-sans: holdfast://book/node/${POD_NAME}
        csi.cert-manager.io/key-usages: digital signature,server auth,client auth
        csi.cert-manager.io/fs-group: "65532"
