//! Opens the ports of our processes.

use std::{
    io,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
};

use socket2::SockRef;
use tokio::net::{TcpListener, TcpSocket};

/// How many connections can wait to be accepted.
const BACKLOG: u32 = 1024;

/// Listens on an address. `[::]` means all IPv6 and IPv4 addresses, or only the latter if the kernel has no IPv6.
///
/// # Errors
/// When the port is in use, or the address does not belong to this machine.
pub async fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    if address.ip() != Ipv6Addr::UNSPECIFIED {
        return TcpListener::bind(address).await;
    }
    or_ipv4(dual_stack(address), address.port()).await
}

fn dual_stack(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v6()?;
    // The default depends on a setting of the node.
    SockRef::from(&socket).set_only_v6(false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

async fn or_ipv4(dual_stack: io::Result<TcpListener>, port: u16) -> io::Result<TcpListener> {
    match dual_stack {
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
            tracing::info!(%error, port, "cannot listen on IPv6; using only IPv4");
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn without_ipv6_the_port_has_ipv4() {
        let listener = or_ipv4(Err(io::ErrorKind::Unsupported.into()), 0).await.unwrap();
        let address = listener.local_addr().unwrap();
        assert!(address.is_ipv4());
        TcpStream::connect((Ipv4Addr::LOCALHOST, address.port())).await.unwrap();
    }

    #[tokio::test]
    async fn a_port_in_use_is_an_error() {
        let first = listen((Ipv6Addr::UNSPECIFIED, 0).into()).await.unwrap();
        let again = listen(first.local_addr().unwrap()).await;
        assert_eq!(again.unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }
}
