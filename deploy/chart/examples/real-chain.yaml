# A cluster that anchors on Sepolia, with proofs of SP1. Replace the bucket, the endpoints, the signers and the contract.
# `holdfast contract verifier` and `holdfast contract deploy` make the contract. With --rollup, set config.da too,
# and with blobs or a book also config.l1.publisher_key.
# It needs the secrets of deploy/manual/operate/deploy.md, and:
#
#   kubectl create configmap book-proof-keys --from-file groth16_vk.bin
archive:
  url: s3://book?region=eu-west-1
serviceAccountName: book # may write to the bucket

l1:
  endpoints: [https://a.example, https://b.example, https://c.example]
  chainId: 11155111
  contract: "0x1111111111111111111111111111111111111111"

config:
  l1:
    submitter_key: {web3signer: "https://signer.example", account: "0x2222222222222222222222222222222222222222"}
    prover_key: {web3signer: "https://signer.example", account: "0x3333333333333333333333333333333333333333"}
  zkvm:
    proofs: sp1
    keys: [/etc/holdfast/proofs/groth16_vk.bin]
    program:
      - {version: 2, key: "0x001550bdf1f4ef4d29c98e2b5aba90307cd8d4a641b47656272776b6527d31d8"}
extraVolumes:
  - {name: proofs, configMap: {name: book-proof-keys}}
extraVolumeMounts:
  - {name: proofs, mountPath: /etc/holdfast/proofs, readOnly: true}

serviceMonitor:
  enabled: true
