# A cluster that anchors on Sepolia, with proofs of SP1. Replace the bucket, the endpoints and the contract.
# `holdfast contract verifier` and `holdfast contract deploy` make the contract. With --rollup, set config.da too,
# and with blobs or a book also config.l1.publisher_key.
# It needs the secrets of deploy/manual/operate/deploy.md, and:
#
#   kubectl create configmap book-proof-keys --from-file groth16_vk.bin
#   kubectl create secret generic book-l1-keys --from-file submitter.json,prover.json,passphrase
archive:
  url: s3://book?region=eu-west-1
serviceAccountName: book # may write to the bucket

l1:
  endpoints: [https://a.example, https://b.example, https://c.example]
  chainId: 11155111
  contract: "0x1111111111111111111111111111111111111111"

config:
  l1:
    # Or an external signer: {web3signer: "https://signer.example", account: "0x…"}
    submitter_key: {keystore: /etc/holdfast/l1/submitter.json, passphrase: /etc/holdfast/l1/passphrase}
    prover_key: {keystore: /etc/holdfast/l1/prover.json, passphrase: /etc/holdfast/l1/passphrase}
  zkvm:
    proofs: sp1
    keys: [/etc/holdfast/proofs/groth16_vk.bin]
    program:
      - {version: 2, key: "0x001550bdf1f4ef4d29c98e2b5aba90307cd8d4a641b47656272776b6527d31d8"}
extraVolumes:
  - {name: proofs, configMap: {name: book-proof-keys}}
  # A replica refuses a secret file that everybody can read, which Kubernetes' default mode allows.
  - {name: l1-keys, secret: {secretName: book-l1-keys, defaultMode: 0440}}
extraVolumeMounts:
  - {name: proofs, mountPath: /etc/holdfast/proofs, readOnly: true}
  - {name: l1-keys, mountPath: /etc/holdfast/l1, readOnly: true}

serviceMonitor:
  enabled: true
